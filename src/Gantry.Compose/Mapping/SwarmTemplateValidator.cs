using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Checks Swarm's templates in values, which the task's node replaces. Unsupported ones are rejected here, because they
/// would otherwise end up as plain text.
/// </summary>
internal static class SwarmTemplateValidator
{
    // docker stack deploy adds this label to every service, and compose files rely on it.
    private const string StackLabel = "com.docker.stack.namespace";

    public static void Check(string text, YamlValue value) => Check(text, value, value.Path);

    /// <param name="description">
    /// Name of the object with the text, if it has no position of its own in the file.
    /// </param>
    public static void Check(string text, YamlValue value, string description)
    {
        if (SwarmPlaceholderExpander.FindFirstUnknown(text) is { } unknown)
            value.ReportError(
                "unknown_template",
                $"{description} contains the template {ComposeProblemCollector.Quote(unknown)}, which Gantry does not support.",
                $"Use {string.Join(' ', SwarmPlaceholderExpander.Fields)} or a label of the service."
            );
    }

    /// <summary>Rejects templates in names that must be the same for all tasks.</summary>
    /// <returns>True if the text contains a template; the problem is then logged.</returns>
    public static bool RejectTemplate(string text, YamlValue value)
    {
        var isTemplate =
            SwarmPlaceholderExpander.FindFirstUnknown(text) is not null
            || SwarmPlaceholderExpander.Fields.Any(f => SwarmPlaceholderExpander.ContainsField(text, f))
            || SwarmPlaceholderExpander.FindLabels(text).Count > 0;
        if (isTemplate)
            value.ReportError(
                "unsupported_template",
                $"{value.Path} contains the template {value.Shown}, which is not supported there.",
                "For one volume for each replica, declare it under the top-level `volumes` with a name such as \"data-{{.Task.Slot}}\". That name can also contain {{.Service.Name}} and labels of the service."
            );
        return isTemplate;
    }

    /// <summary>The service's labels for templates.</summary>
    public static SortedDictionary<string, string> GetLabels(ServiceDeclaration service) =>
        new(service.DeployLabels.ToDictionary(), StringComparer.Ordinal) { [StackLabel] = service.Scope.StackName };

    /// <summary>
    /// Replaces templates of the service's labels, which are known here. All others differ for every task.
    /// </summary>
    public static string FillLabels(string text, ServiceDeclaration service, string description)
    {
        if (SwarmPlaceholderExpander.FindLabels(text) is not { Count: > 0 } names)
            return text;
        var labels = GetLabels(service);
        foreach (var name in names.Where(n => !labels.ContainsKey(n)))
            service.Value.ReportError(
                "unknown_template",
                $"{description} uses the label {ComposeProblemCollector.Quote(name)}, which the service does not have.",
                "Add it under `deploy.labels`."
            );
        return SwarmPlaceholderExpander.FillLabels(text, labels);
    }
}
