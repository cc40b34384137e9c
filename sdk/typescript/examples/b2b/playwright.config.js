export default { testDir: 'e2e', globalSetup: './e2e/setup.js' };
