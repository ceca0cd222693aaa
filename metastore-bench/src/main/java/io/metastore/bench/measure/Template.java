package io.metastore.bench.measure;

import freemarker.template.Configuration;
import freemarker.template.TemplateException;
import freemarker.template.TemplateExceptionHandler;
import freemarker.template.TemplateHashModel;
import freemarker.template.TemplateMethodModelEx;
import freemarker.template.TemplateModel;
import java.io.IOException;
import java.io.StringWriter;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Renders FreeMarker templates, in which every name that the template does not define is a function. */
public final class Template {

    private record Functions(BiFunction<String, List<String>, @Nullable Object> values) implements TemplateHashModel {

        @Override
        public TemplateModel get(String name) {
            return (TemplateMethodModelEx) arguments -> values.apply(
                    name, ((List<?>) arguments).stream().map(Object::toString).toList());
        }

        @Override
        public boolean isEmpty() {
            return false;
        }
    }

    private Template() {}

    /** Renders a resource of the class's package. The function returns a named value, or null if it is missing. */
    public static String render(
            Class<?> owner, String resource, BiFunction<String, List<String>, @Nullable Object> values) {
        Configuration freemarker = new Configuration(Configuration.VERSION_2_3_34);
        freemarker.setClassForTemplateLoading(owner, "");
        freemarker.setNumberFormat("c");
        freemarker.setLogTemplateExceptions(false);
        freemarker.setTemplateExceptionHandler(TemplateExceptionHandler.RETHROW_HANDLER);
        StringWriter out = new StringWriter();
        try {
            freemarker.getTemplate(resource, "UTF-8").process(new Functions(values), out);
        } catch (IOException | TemplateException e) {
            throw new IllegalArgumentException("cannot render " + resource + ": " + e.getMessage(), e);
        }
        return out.toString();
    }
}
