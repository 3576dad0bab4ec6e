import '../styles/base.css';
import '../styles/parts.css';
import '../styles/console.css';
import { Console } from './console.js';

const root = document.querySelector<HTMLElement>('#console');
if (root === null) {
  throw new Error('The page has no place for the console.');
}
new Console(root).start();
