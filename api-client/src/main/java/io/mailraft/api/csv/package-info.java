/** CSV that is safe to open in a spreadsheet. */
@NullMarked
package io.mailraft.api.csv;

import org.jspecify.annotations.NullMarked;
