import type { PlanView } from '../views.ts';
import { Sentence } from './text.tsx';
import { capitalized } from './words.ts';

/** The result of a dry run. What changes and what is lost come before the details. */
export function Plan({ plan }: { plan: PlanView }) {
  const details = plan.details?.join('\n').trimEnd();
  if ('result' in plan)
    return (
      <div class="plan">
        <h3>{plan.result}</h3>
        {details && <pre>{details}</pre>}
      </div>
    );
  const { title, steps, warnings = [], changes, lost, undo, commands } = plan;
  const parts = Object.entries({ Warning: warnings, Changes: changes, Lost: lost, Undo: undo });
  return (
    <div class="plan">
      <h3>Plan: {title}</h3>
      <ol>
        {steps.map((step) => (
          <li key={step}>
            <Sentence text={capitalized(step)} />
          </li>
        ))}
      </ol>
      <dl>
        {parts
          .filter(([, texts]) => texts.length > 0)
          .map(([term, texts]) => (
            <div key={term}>
              <dt>{term}</dt>
              <dd>
                {texts.map((text) => (
                  <p key={text}>{commands?.includes(text) ? <code>{text}</code> : capitalized(text)}</p>
                ))}
              </dd>
            </div>
          ))}
      </dl>
      {details && (
        <details>
          <summary>Checks and details</summary>
          <pre>{details}</pre>
        </details>
      )}
    </div>
  );
}
