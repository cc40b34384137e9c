// Starts Swagger UI on the page /docs.

// Filters the operations by tag, method, path and summary. Swagger UI itself compares only the tag.
function filterOperations(tags, phrase) {
  const words = phrase.toLowerCase().split(/\s+/);
  const matches = (tag) => (entry) => {
    const parts = [tag, entry.get("method"), entry.get("path"), entry.getIn(["operation", "summary"])];
    const text = parts.join(" ").toLowerCase();
    return words.every((word) => text.includes(word));
  };
  return tags
    .map((group, tag) => group.update("operations", (entries) => entries.filter(matches(tag))))
    .filter((group) => group.get("operations").size > 0);
}

// "Try it out" sends the example of every parameter. An optional one shows it in its description instead.
function moveOptionalExamples(spec) {
  const operations = Object.values(spec.paths).flatMap(Object.values);
  for (const parameter of operations.flatMap((operation) => operation.parameters ?? [])) {
    const example = parameter.example ?? parameter.schema.example;
    const texts = [parameter.schema.description];
    if (!parameter.required && example !== undefined) {
      texts.push(`Example: \`${example}\``);
      delete parameter.example;
      delete parameter.schema.example;
    }
    parameter.description = texts.filter(Boolean).join("\n\n");
  }
  return spec;
}

fetch("openapi.json")
  .then((response) => response.json())
  .then((spec) =>
    SwaggerUIBundle({
      spec: moveOptionalExamples(spec),
      dom_id: "#docs",
      deepLinking: true,
      docExpansion: "none",
      defaultModelsExpandDepth: 0,
      filter: true,
      validatorUrl: null,
      presets: [SwaggerUIBundle.presets.apis],
      plugins: [() => ({ fn: { opsFilter: filterOperations } })],
      layout: "BaseLayout",
    }),
  );
