// One experiment: its verdict, guardrails, stopping rule, variants and history.

import { get, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, dollars, number, people, percent, sentence, signed } from '../lib/format.js';
import { may, state } from '../lib/state.js';
import { effectsPart, openedText } from '../shared/effects.js';
import {
  audience,
  experimentStatus,
  guardrailChart,
  intervalsOf,
  killOf,
  resultOf,
  stateOf,
  weightOf,
  withRollout,
} from '../shared/experiments.js';
import { auditHistory } from '../shared/history.js';
import { killButton, killNotice } from '../shared/kills.js';
import { action } from '../ui/buttons.js';
import { around, band, change, meter } from '../ui/charts.js';
import {
  columns,
  empty,
  facts,
  head,
  named,
  note,
  part,
  say,
  soft,
  status,
  time,
  under,
} from '../ui/parts.js';
import { table } from '../ui/table.js';
import { toast } from '../ui/toast.js';

export const lists = ['killswitch', 'effects', 'devices', 'experiments', 'rollouts'];

const MOVES = [
  { label: 'Propose start', to: 'running', from: ['', 'draft', 'paused'] },
  { label: 'Propose pause', to: 'paused', from: ['running'] },
  { label: 'Propose end', to: 'concluded', from: ['running', 'paused'] },
];

/** @param {Experiment} experiment */
function proposals({ name, status: now }) {
  if (!state.me.features.proposals)
    return h('small', 'To propose changes here, set policyRepoDir in the portal file.');
  // A freeze of the policy may spare this experiment, so only the server can judge those.
  const isFrozen = state.summary?.freezes?.some((freeze) => freeze.name === 'incident');
  return MOVES.map(
    ({ label, to, from }) =>
      from.includes(now) &&
      (!isFrozen || to === 'paused') &&
      action(
        label,
        async () => {
          const seen = `"${now}"`;
          const opened = await post('experiments/{name}/status', { name, seen }, { status: to });
          toast([openedText(opened), ` Once it is merged, ${name} is ${to}.`]);
        },
        { of: name },
      ),
  );
}

/** @param {ReturnType<typeof withRollout>} experiment */
function verdictNotice({ verdict, rollout }) {
  const [tone, word] = resultOf(verdict?.verdict);
  return say(
    tone,
    `${word}.`,
    verdict
      ? sentence(verdict.reason)
      : 'The controller has no verdict yet, so this page shows only the plan.',
    rollout && [' The rollout ', named('rollouts', rollout), ' decides what happens next.'],
    verdict &&
      note('Evaluated ', time(verdict.evaluatedAt), verdict.source && ` on ${verdict.source} data`),
  );
}

/** @param {Experiment} experiment */
function guardrails(experiment) {
  const all = intervalsOf(experiment.verdict);
  const isMeasured = Boolean(experiment.verdict?.guardrails.some((one) => one.source));
  const goals = (experiment.metrics.guardrails ?? []).map((goal) => ({
    ...goal,
    found: experiment.verdict?.guardrails.find(({ metric }) => metric === goal.metric),
  }));
  return part(
    'Guardrails',
    isMeasured && 'change against the control; the hatched zone is beyond the limit',
    table(
      goals,
      [
        {
          title: 'Metric',
          cell: ({ metric, direction, found, maxRegression = 0 }) => [
            metric,
            note(
              `at most ${percent(found?.result.maxRegression ?? maxRegression)} `,
              direction === 'increase' ? 'less' : 'more',
            ),
          ],
        },
        isMeasured && {
          title: 'Change',
          look: 'num wide',
          cell: ({ found }) =>
            found?.source && (found.absolute ? signed : change)(found.result.regression),
        },
        isMeasured && {
          title: 'Interval (left is better)',
          look: 'chart',
          cell: ({ found }) => guardrailChart(found, all),
        },
        {
          title: 'Result',
          look: 'word',
          cell: ({ found }) => status(...resultOf(found?.result.status)),
        },
      ],
      { otherwise: empty('This experiment has no guardrails.') },
    ),
  );
}

/** @param {Api['PrimaryEstimate']} estimate @param {boolean} moreIsBetter */
function effectChart(estimate, moreIsBetter) {
  const { effect, lower, upper, confidence, controlMean, treatmentMean } = estimate;
  const sure = lower > 0 === moreIsBetter ? 'ok' : 'bad';
  const range = `between ${signed(lower)} and ${signed(upper)}, ${percent(confidence)} confidence`;
  const ends = moreIsBetter ? ['worse', 'better'] : ['better', 'worse'];
  return [
    h('p', h('b.big', signed(effect)), ' ', soft(range)),
    h(
      'div',
      band(
        `${signed(effect)}, ${range}`,
        lower > 0 || upper < 0 ? sure : 'busy',
        around(estimate),
        { lower, estimate: effect, upper },
      ),
      h('p.ends', soft(ends[0]), soft('same'), soft(ends[1])),
    ),
    note(
      `The control has ${Number(controlMean.toPrecision(4))}, `,
      `and the treatment ${Number(treatmentMean.toPrecision(4))}.`,
    ),
  ];
}

/** @param {Experiment} experiment */
function primary({ metrics: { primary: goal }, verdict }) {
  return part(
    'Primary metric',
    verdict && verdict.pValue < 1 && `p = ${Number(verdict.pValue.toPrecision(2))}`,
    h(
      'div.stack',
      h('p', goal.metric ? [h('code', goal.metric), ` should ${goal.direction}.`] : 'None is set.'),
      verdict?.primary
        ? effectChart(verdict.primary, goal.direction === 'increase')
        : verdict && soft('The samples give no interval yet.'),
    ),
  );
}

/** @param {Experiment} experiment */
function stoppingRule({ stopping: { method, alpha, minSamples, maxDays, maxSpendUSD }, verdict }) {
  const samples = verdict ? Math.min(verdict.nControl, verdict.nTreatment) : 0;
  return part(
    'Stopping rule',
    null,
    h(
      'div.stack',
      verdict &&
        minSamples &&
        meter('Samples', `${number(samples)} of ${number(minSamples)}`, samples / minSamples),
      facts({
        Test: method === 'fixed' ? 'Fixed sample' : 'Sequential (mSPRT)',
        Significance: alpha && `p ≤ ${alpha}`,
        Minimum: minSamples && `${count(minSamples, 'sample')} of each variant`,
        'Maximum duration': maxDays && count(maxDays, 'day'),
        'Maximum spend': maxSpendUSD && dollars(maxSpendUSD),
      }),
    ),
  );
}

/** @param {Api['Variant'][]} all @param {Api['ExperimentReach'] | undefined} reach */
const variants = (all, reach) =>
  part(
    'Variants',
    null,
    h(
      'div.stack',
      all.map(({ name, weight, control, profile, routes = {} }) => {
        const fraction = weight && weight / weightOf(all);
        return h(
          'div',
          meter(
            name,
            `${percent(fraction)}, ${people(reach?.variants[name] ?? 0)}`,
            fraction,
            control ? 'off' : 'busy',
          ),
          note(
            control && 'This is the control. ',
            profile && `It uses the profile ${profile}. `,
            Object.entries(routes).map(
              ([alias, { model, targets }]) =>
                `It routes ${alias} to ${model ?? targets?.map((one) => one.model).join(', ')}. `,
            ),
          ),
        );
      }),
    ),
  );

/** @param {Route} route */
export async function load({ id: name }) {
  const [
    document,
    rollouts,
    { effects },
    kills,
    entries,
    {
      experiments: { [name]: reach },
    },
  ] = await Promise.all([
    get('experiments/{name}', { name }),
    get('rollouts'),
    get('effects'),
    get('killswitch'),
    get('experiments/{name}/history', { name }),
    get('reach'),
  ]);
  const experiment = withRollout(document, rollouts);
  const killed = killOf(kills, name);
  return () => [
    head(
      under('experiments', 'Experiments', name),
      [
        experimentStatus(experiment, kills),
        killed && experiment.status !== 'running' && `, and ${stateOf(experiment)} in the policy`,
        `. Audience: ${audience(experiment)}.`,
      ],
      may('operate') && proposals(experiment),
      killButton({ kind: 'experiment', name, people: reach?.treated }, killed),
    ),
    columns(
      [
        killNotice(killed) ?? verdictNotice(experiment),
        guardrails(experiment),
        primary(experiment),
        effectsPart(effects, 'experiment', name),
        auditHistory(entries),
      ],
      [stoppingRule(experiment), variants(experiment.variants, reach)],
    ),
  ];
}
