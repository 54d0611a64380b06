package io.mailraft.ingress.http.v1;

import com.samskivert.mustache.Mustache;
import com.samskivert.mustache.MustacheException;
import com.samskivert.mustache.Template;
import io.mailraft.mail.InputException;
import java.io.Writer;
import java.util.Map;

/**
 * Mustache template of a message field. The template can read only the data of its recipient:
 * partials, reflection and lambdas are disabled. The length of the template, its sections, its
 * {@link TemplateBudget} and its output are limited.
 */
final class MergeTemplate {
  static final int TEMPLATE_CHARS_MAX = 256 << 10;
  static final int OUTPUT_CHARS_MAX = 256 << 10;

  /** Limits the nesting of sections, and with it the stack depth. */
  static final int SECTIONS_MAX = 200;

  /** Comments cost time if they are in a loop. */
  static final int COMMENTS_MAX = 200;

  /** Start of a section, or of a block, which nests in the same way. */
  private static final String SECTION = "#^$<";

  private static final String COMMENT = "!";

  /**
   * Change of delimiters, which would hide sections from the count, and inclusion of other
   * templates.
   */
  private static final String FORBIDDEN = "=><";

  private static final Mustache.Compiler PLAIN =
      Mustache.compiler()
          .escapeHTML(false)
          .defaultValue("")
          .withLoader(name -> {
            throw new MustacheException("partials are not supported");
          });

  private static final Mustache.Compiler HTML = PLAIN.escapeHTML(true);

  private final String path;
  private final TemplateBudget budget;
  private final Template template;
  private final int comments;

  /**
   * Compiles a template. The object must be used by one thread only.
   *
   * @param path JSON path of the template in the request
   * @param html whether values are escaped for HTML
   * @param budget budget that all templates of the message share
   * @throws InputException if the template is invalid
   */
  MergeTemplate(String path, String text, boolean html, TemplateBudget budget)
      throws InputException {
    this.path = path;
    this.budget = budget;
    if (text.length() > TEMPLATE_CHARS_MAX) {
      throw InputException.field(
          path, "the template is longer than " + TEMPLATE_CHARS_MAX + " characters");
    }
    if (countTags(FORBIDDEN, text) > 0) {
      throw InputException.field(
          path,
          "the template contains {{>, {{< or {{=; partials and other delimiters are not supported");
    }
    checkCount(SECTIONS_MAX, "sections", SECTION, text);
    checkCount(COMMENTS_MAX, "comments", COMMENT, text);
    this.comments = countTags(COMMENT, text);
    try {
      this.template =
          (html ? HTML : PLAIN).withCollector(budget).withFormatter(budget).compile(text);
      template.visit(new IncompleteTagCheck());
    } catch (MustacheException e) {
      throw invalid(e);
    } catch (IndexOutOfBoundsException e) {
      throw invalid(withoutName(e));
    }
  }

  private void checkCount(int max, String what, String kinds, String text) throws InputException {
    if (countTags(kinds, text) > max) {
      throw InputException.field(path, "the template has more than " + max + " " + what);
    }
  }

  /** Returns the number of tags that begin with one of some characters. */
  private static int countTags(String kinds, String text) {
    int count = 0;
    for (int open = text.indexOf("{{"); open >= 0; open = text.indexOf("{{", open + 1)) {
      int first = open + 2;
      // The library trims tags, which also removes control characters.
      while (first < text.length() && text.charAt(first) <= ' ') {
        first++;
      }
      count += first < text.length() && kinds.indexOf(text.charAt(first)) >= 0 ? 1 : 0;
    }
    return count;
  }

  /**
   * Merges the data into the template.
   *
   * @throws InputException if merging fails or the output is too large
   */
  String merge(Map<String, Object> data) throws InputException {
    BoundedWriter out = new BoundedWriter();
    budget.beginTemplate(comments);
    try {
      template.execute(data, out);
    } catch (MustacheException e) {
      throw invalid(e);
    } catch (IndexOutOfBoundsException e) {
      throw invalid(withoutName(e));
    }
    return out.text.toString();
  }

  /** The library fails in this way for tags that have only blanks or dots. */
  private static MustacheException withoutName(IndexOutOfBoundsException cause) {
    return new MustacheException("a tag has no name", cause);
  }

  private InputException invalid(MustacheException e) {
    String why =
        budget.isExhausted()
            ? "it needs more than " + TemplateBudget.STEPS_MAX + " steps"
            : String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    InputException invalid =
        InputException.field(path, "the template cannot be merged: " + InputException.quoted(why));
    invalid.initCause(e);
    return invalid;
  }

  /** Rejects tags such as <code>{{name}</code>, which the library would send as text. */
  private static final class IncompleteTagCheck implements Mustache.Visitor {
    @Override
    public void visitText(String text) {
      int start = text.indexOf("{{");
      if (start >= 0) {
        throw new MustacheException("incomplete tag " + text.substring(start).strip());
      }
    }

    @Override
    public void visitVariable(String name) {
      // Variables are complete tags.
    }

    @Override
    public boolean visitInclude(String name) {
      return false;
    }

    @Override
    public boolean visitSection(String name) {
      return true;
    }

    @Override
    public boolean visitInvertedSection(String name) {
      return true;
    }
  }

  /** Output of a template, with a limited length. */
  private static final class BoundedWriter extends Writer {
    private final StringBuilder text = new StringBuilder();

    @Override
    public void write(char[] chars, int offset, int count) {
      if (text.length() + count > OUTPUT_CHARS_MAX) {
        throw new MustacheException(
            "the output is longer than " + OUTPUT_CHARS_MAX + " characters");
      }
      text.append(chars, offset, count);
    }

    @Override
    public void flush() {
      // The output is in memory.
    }

    @Override
    public void close() {
      // No resources to release.
    }
  }
}
