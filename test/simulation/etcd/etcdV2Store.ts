/** The keys of etcd's v2 API. An empty folder does not exist here. */

export interface V2Store {
  /**
   * Returns a key, or the content of a folder; null if there is none.
   * @param path `/` is the root
   */
  read(path: string, recursive: boolean): V2Node | null;
  write(path: string, value: string): void;
  /** Deletes a key, or a folder with its content. Returns false if there is none. */
  remove(path: string): boolean;
  readonly isEmpty: boolean;
  /** Number of changes so far. */
  readonly index: number;
  /** Returns the key of the change with this index. */
  changedAt(index: number): string | undefined;
  /** As a raft snapshot contains it (etcd: v2store, Save). */
  saved(): string;
}

export interface V2Node {
  readonly key: string;
  readonly value?: string;
  readonly dir?: true;
  readonly nodes?: readonly V2Node[];
}

export function createV2Store(): V2Store {
  const values = new Map<string, string>();
  const changes: string[] = [];

  function read(path: string, recursive: boolean): V2Node | null {
    const value = values.get(path);
    if (value !== undefined) return { key: path, value };
    const folder = path === '/' ? path : `${path}/`;
    const names = [...values.keys()].filter((key) => key.startsWith(folder)).map((key) => nameIn(folder, key));
    if (names.length === 0 && path !== '/') return null;
    // A listing has no names with an underscore.
    const children = [...new Set(names)].filter((name) => !name.startsWith('_')).map((name) => folder + name);
    const nodes = children.map((key) => {
      const node = values.has(key) || recursive ? read(key, recursive) : null;
      return node ?? ({ key, dir: true } as const);
    });
    return { key: path, dir: true, ...(nodes.length > 0 && { nodes }) };
  }

  return {
    read,
    write(path, value) {
      values.set(path, value);
      changes.push(path);
    },
    changedAt: (index) => changes[index - 1],
    get index() {
      return changes.length;
    },
    remove(path) {
      const gone = [...values.keys()].filter((key) => key === path || key.startsWith(`${path}/`));
      for (const key of gone) values.delete(key);
      if (gone.length > 0) changes.push(path);
      return gone.length > 0;
    },
    get isEmpty() {
      return values.size === 0;
    },
    saved() {
      const keys = Object.fromEntries([...values.keys()].map((key) => [key, { Path: `/1${key}` }]));
      return JSON.stringify({ Root: { Path: '/', Children: { 1: { Path: '/1', Children: keys } } } });
    },
  };
}

function nameIn(folder: string, key: string): string {
  return key.slice(folder.length).split('/')[0] ?? '';
}
