/** Before each file of tests: properties are drawn from one seed, and a failure says how to see it again. */

import * as fc from 'fast-check';

import { settings } from './counterexample.ts';

fc.configureGlobal(settings);
