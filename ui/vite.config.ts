import {defineConfig} from 'vite';

export default defineConfig({
  base: '/ui/',
  build: {target: 'es2022', outDir: '../build/web/site', emptyOutDir: true, modulePreload: {polyfill: false}, assetsInlineLimit: 0},
  server: {proxy: {'/v1': {target: 'http://127.0.0.1:8080', ws: true}}}
});
