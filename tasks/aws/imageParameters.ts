/**
 * The SSM parameters with a region's image, which a cluster has with `maintenanceWindow`. The launch template resolves
 * `launch`. It equals `proven`, except for the seconds in which a trial launches its one instance. Neither is in the
 * table, which instances can write. Pure.
 */
export const imageRoles = ['proven', 'launch'] as const;
export type ImageRole = (typeof imageRoles)[number];

export const imageParameter = (cluster: string, role: ImageRole): string => `/etcd-appliance/${cluster}/image/${role}`;
