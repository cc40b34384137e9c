// Types of the console's JavaScript. The types of the API come from the SDK, which generates them from OpenAPI.

import type { ComponentChildren } from 'preact';

import type * as sdk from '../../sdk/typescript/src/api.js';
import type { ApiError } from './assets/lib/api.js';
import type { ICONS } from './assets/components/icon.js';
import type { LOGOS } from './assets/components/logos.js';

export * from '../../sdk/typescript/src/generated/types.gen.js';
export as namespace Api;

/** Paths of the members of an object, such as `settings.tokens.accessTtl`. */
type Paths<T> = T extends readonly unknown[]
  ? never
  : T extends object
    ? { [K in keyof T & string]: K | `${K}.${Paths<NonNullable<T[K]>>}` }[keyof T & string]
    : never;

declare global {
  type Markup = ComponentChildren;
  type IconName = keyof typeof ICONS | keyof typeof LOGOS;
  type Tone = 'good' | 'warn' | 'bad' | 'neutral';
  type AdminRole = 'operator' | 'admin' | 'support' | 'viewer';

  type Operation = sdk.Operation;
  type Output<O extends Operation> = sdk.Output<O>;
  type BodyOf<O extends Operation> = sdk.Body<O>;
  type Tenant = Output<'GET /tenant'>;
  type Administrator = Output<'GET /admin/me'>;

  /** Parameters of an operation. `organization` is the header `X-Organization-ID`, and `etag` is `If-Match`. */
  type Input<O extends Operation> = sdk.Input<O> & { organization?: string; etag?: string };

  /** A request that is ready to be sent, or to be shown as a `curl` command. */
  interface ApiRequest<Result = unknown> {
    method: string;
    path: string;
    headers: Record<string, string>;
    body?: string;
    /** Carries the type of the result. It has no value. */
    result?: Result;
  }

  /** State of a request that loads data. */
  interface Query<Result> {
    request?: ApiRequest<Result>;
    data?: Result;
    error?: ApiError;
    /** Time without a response: over 200 ms is `slow`, over 10 seconds is `stalled`. */
    wait?: 'slow' | 'stalled';
  }

  interface PageProps {
    tenant: Tenant;
    /** Segments of the address after the name of the page. */
    id: string;
    tab: string;
    params: Record<string, string | undefined>;
  }

  interface Column<Row> {
    label: string;
    /** Replaces the label above the column. */
    heading?: Markup;
    cell: (row: Row) => Markup;
    /** The column has buttons, and no visible heading. */
    isActions?: boolean;
  }

  interface Choice {
    value: string;
    label: string;
    hint?: string;
    /** A tag below a checkbox's label. */
    mark?: Markup;
    icon?: IconName;
    /** A `select` shows the choice, but does not offer it. */
    isDisabled?: boolean;
    /** Heading of the choice in a filter. */
    group?: string;
  }

  /** Values of a form, nested by the names of its fields. */
  type Values = any;

  interface Field<Name = string> {
    name: Name;
    label: string;
    /** A key of `FIELD_TYPES`. The default is `text`. */
    type?: keyof typeof import('./assets/lib/values.js').FIELD_TYPES;
    hint?: Markup;
    /** Content above the field. */
    before?: (values: Values) => Markup;
    placeholder?: string;
    /** Regular expression that the whole input must match. */
    pattern?: string;
    /** Text behind a number. */
    unit?: string;
    choices?: Choice[];
    /** Loads the `choices` once the field is shown. It is a hook. */
    useChoices?: () => Choice[];
    /** Label of a key in a `mapping`. */
    keyLabel?: string;
    /** The value is one id, not a list of them. */
    isSingle?: boolean;
    /** Owner of a `password`. Without it, a password manager may replace the administrator's own entry. */
    account?: string;
    isRequired?: boolean;
    /** Values that are in use, for a request that would replace their resource. */
    taken?: string[];
    /** Path of a `local.` field in the request, for its errors. Needed only if the two end differently. */
    sentAs?: string;
    /** The input may contain a secret, so no draft keeps it. */
    isSecret?: boolean;
    /** The field takes half of the form's width. */
    isHalf?: boolean;
    isShown?: (values: Values) => boolean;
    /** Default of a setting, and the place that defines it. `isReplaced`: the tenant has its own value. */
    fallback?: { value: unknown; source: string; isReplaced: boolean };
  }

  /** A field of the request's body, or a `local.` one that `Action.body` converts. */
  type FieldOf<O extends Operation> = Field<Paths<BodyOf<O>> | `local.${string}`>;

  /** An operation with its form. `ActionButton` shows it in a dialog, `FormCard` in the page. */
  interface Action<O extends Operation = any> {
    operation: O;
    path?: sdk.Input<O>['path'];
    /** Parameters of the path that the form asks for. */
    pathOf?: (values: Values) => sdk.Input<O>['path'];
    query?: sdk.Input<O>['query'];
    /** Parameters of the query that the form asks for. */
    queryOf?: (values: Values) => sdk.Input<O>['query'];
    organization?: string;
    etag?: string;
    /** Lowest role that may perform the action. */
    role: AdminRole;
    /** Text of the button that opens the form, and of the one that submits it. */
    label: string;
    submitLabel?: string;
    title?: string;
    /** The effect of the action. */
    description?: Markup;
    icon?: IconName;
    isDestructive?: boolean;
    /** The dialog submits itself, because the action needs no input and no confirmation. */
    isImmediate?: boolean;
    /** Text that the administrator must type first. */
    confirmation?: string;
    /** Returns a question that the administrator must accept before these values are sent. */
    question?: (values: Values) => string | undefined;
    /** Returns the request that lists what would end with these values. `changed` has those that differ from `current`. */
    preview?: (values: Values, changed: Values) => ApiRequest<Api.ChangePreview> | undefined;
    /** Set by the dialog once the page no longer offers the action. */
    isGone?: boolean;
    /** Reason for which the action is disabled. */
    obstacle?: string;
    /** The action also works on a resource that a configuration file manages, such as one that only disables it. */
    worksWhenManaged?: boolean;
    fields?: FieldOf<O>[];
    /** Suggested values of a new resource. */
    initial?: Values;
    /** Path of the item of a list that the fields describe, such as `claims[0].`. Errors begin with it. */
    item?: string;
    /** Values of an existing resource. The form then submits only the changed ones. */
    current?: Values;
    body?: (values: Values) => BodyOf<O>;
    /** Replaces the single request, for an action that needs several. "Copy as curl" shows only `operation`. */
    run?: (values: Values, idempotencyKey: string) => Promise<unknown>;
    /** The action that the dialog offers instead after a rejection, such as a forced one. */
    alternative?: (error: ApiError) => Action | undefined;
    /** Groups of actions. The dialog first offers them, and then shows the form of the chosen one. */
    variants?: { label: string; actions: Action[] }[];
    /** Message after a success. */
    success?: string | ((result: Output<O>) => string);
    /** Content that replaces the form after a success, such as a secret. */
    result?: (result: Output<O>, values: Values) => Markup;
    /** Address of the page that follows a success. */
    next?: (result: Output<O>) => string;
    /** Name of the file in which the browser saves the response. */
    download?: string;
  }
}
