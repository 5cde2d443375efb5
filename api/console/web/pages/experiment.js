// One experiment: its verdict, guardrails, stopping rule, variants and history.

import { get, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, dollars, number, people, percent, sentence } from '../lib/format.js';
import { may, state } from '../lib/state.js';
import {
  audience,
  experimentStatus,
  intervalsOf,
  killOf,
  resultOf,
  weightOf,
} from '../shared/experiments.js';
import { auditHistory } from '../shared/history.js';
import { killButton, killNotice } from '../shared/kills.js';
import { action } from '../ui/buttons.js';
import { change, interval, meter } from '../ui/charts.js';
import {
  columns,
  empty,
  facts,
  head,
  note,
  part,
  pullRequest,
  say,
  status,
  under,
} from '../ui/parts.js';
import { table } from '../ui/table.js';
import { toast } from '../ui/toast.js';

export const lists = ['killswitch', 'effects', 'devices'];

const MOVES = [
  { label: 'Propose start', to: 'running', from: ['', 'draft', 'paused'] },
  { label: 'Propose pause', to: 'paused', from: ['running'] },
  { label: 'Propose end', to: 'concluded', from: ['running', 'paused'] },
];

/** @param {Experiment} experiment */
function proposals({ name, status: now }) {
  if (!state.me.features.proposals) return h('small', 'Proposals need a policy writer.');
  return MOVES.map(
    ({ label, to, from }) =>
      from.includes(now) &&
      action(
        label,
        async () => {
          const { prURL } = await post('experiments/{name}/status', { name }, { status: to });
          toast([pullRequest(prURL), ` is open. Once it is merged, ${name} is ${to}.`]);
        },
        { of: name },
      ),
  );
}

/** @param {Experiment} experiment */
function verdictNotice({ verdict }) {
  const [tone, word] = resultOf(verdict?.verdict);
  return say(
    tone,
    `${word}.`,
    verdict
      ? sentence(verdict.reason)
      : 'The server has no verdict for this experiment. This page shows what the policy says.',
  );
}

/** @param {Experiment} experiment */
function guardrails(experiment) {
  const all = intervalsOf(experiment);
  const goals = (experiment.metrics.guardrails ?? []).map((goal) => ({
    ...goal,
    ...experiment.verdict?.guardrails?.find(({ metric }) => metric === goal.metric),
  }));
  return part(
    'Guardrails',
    all.length > 0 && 'change against the control; hatched is too much',
    table(
      goals,
      [
        {
          title: 'Metric',
          cell: ({ metric, maxRegression = 0, direction }) => [
            metric,
            note(`at most ${percent(maxRegression)} ${direction === 'increase' ? 'less' : 'more'}`),
          ],
        },
        all.length > 0 && {
          title: 'Change',
          look: 'num wide',
          cell: ({ result }) => result && change(result.regression),
        },
        all.length > 0 && {
          title: 'From better to worse',
          look: 'chart',
          cell: ({ result }) => result && interval(result, all, resultOf(result.status)[0]),
        },
        {
          title: 'Result',
          look: 'word',
          cell: ({ result }) => status(...resultOf(result?.status)),
        },
      ],
      { otherwise: empty('This experiment has no guardrails.') },
    ),
  );
}

/** @param {Experiment} experiment */
function primary({ metrics: { primary: goal }, stopping: { alpha = 0.05 }, verdict }) {
  return part(
    'The metric that decides',
    null,
    h(
      'div.stack',
      h('p', goal.metric ? [h('code', goal.metric), ` should ${goal.direction}.`] : 'None is set.'),
      verdict && [
        h('b.big', verdict.effect > 0 && '+', verdict.effect.toPrecision(3)),
        meter(
          `p is ${verdict.pValue.toPrecision(2)}`,
          `sure at ${alpha}`,
          Math.log(verdict.pValue) / Math.log(alpha),
        ),
      ],
    ),
  );
}

/** @param {Experiment} experiment */
function stoppingRule({ stopping: { method, alpha, minSamples, maxDays, maxSpendUSD }, verdict }) {
  const samples = verdict ? Math.min(verdict.nControl, verdict.nTreatment) : 0;
  return part(
    'When it stops',
    null,
    h(
      'div.stack',
      verdict &&
        minSamples &&
        meter('Samples', `${number(samples)} of ${number(minSamples)}`, samples / minSamples),
      facts({
        Test: method === 'fixed' ? 'Fixed sample' : 'Sequential (mSPRT)',
        'Sure at': alpha && `p ≤ ${alpha}`,
        'Not before': minSamples && `${count(minSamples, 'sample')} of each variant`,
        'At the latest': maxDays && `after ${count(maxDays, 'day')}`,
        'Spends at most': maxSpendUSD && dollars(maxSpendUSD),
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
            control ? 'done' : 'busy',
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
    experiment,
    kills,
    entries,
    {
      experiments: { [name]: reach },
    },
  ] = await Promise.all([
    get('experiments/{name}', { name }),
    get('killswitch'),
    get('experiments/{name}/history', { name }),
    get('reach'),
  ]);
  const killed = killOf(kills, name);
  return () => [
    head(
      under('experiments', 'Experiments', name),
      [experimentStatus(experiment, kills), `. It is for ${audience(experiment)}.`],
      may('operate') && proposals(experiment),
      killButton({ kind: 'experiment', name, people: reach?.treated }, killed),
    ),
    columns(
      [
        killNotice(killed) ?? verdictNotice(experiment),
        guardrails(experiment),
        primary(experiment),
        auditHistory(entries),
      ],
      [stoppingRule(experiment), variants(experiment.variants, reach)],
    ),
  ];
}
