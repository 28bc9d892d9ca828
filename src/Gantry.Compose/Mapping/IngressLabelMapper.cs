using System.Globalization;
using Gantry.Compose.Reading;
using Gantry.Model.Ingress;

namespace Gantry.Compose.Mapping;

/// <summary>Maps the <c>ingress.*</c> labels of a service to an ingress route, and reports invalid labels.</summary>
internal sealed class IngressLabelMapper(ServiceDeclaration service, IReadOnlyDictionary<string, string> labels)
{
    private const string LabelPrefix = "ingress.";

    private static readonly string[] SupportedLabels =
    [
        "ingress.host",
        "ingress.path",
        "ingress.port",
        "ingress.tls",
        "ingress.lb",
    ];

    /// <summary>
    /// Merges container labels and service labels; service labels take precedence. Swarm files set routing labels under
    /// <c>deploy.labels</c>, and Compose files under <c>labels</c>.
    /// </summary>
    public static IReadOnlyDictionary<string, string> MergeLabels(
        IReadOnlyDictionary<string, string> containerLabels,
        IReadOnlyDictionary<string, string> serviceLabels
    ) =>
        containerLabels
            .Concat(serviceLabels)
            .GroupBy(l => l.Key, StringComparer.Ordinal)
            .ToDictionary(g => g.Key, g => g.Last().Value, StringComparer.Ordinal);

    public IEnumerable<IngressRoute> ReadRoutes() =>
        labels.Keys.Any(k => k.StartsWith(LabelPrefix, StringComparison.Ordinal)) ? ReadRoute() : [];

    private IEnumerable<IngressRoute> ReadRoute()
    {
        var hosts = ReadList("ingress.host").Select(IngressHostNameNormalizer.Normalize).ToList();
        var paths = ReadList("ingress.path").ToList();
        var policy = LoadBalancingPolicy.RoundRobin;
        var tls = labels.GetValueOrDefault("ingress.tls") switch
        {
            "true" => IngressTlsKeywords.Auto,
            "false" => IngressTlsKeywords.Off,
            var other => other,
        };
        if (hosts.Find(h => !IngressHostNameNormalizer.IsValid(h)) is { } invalidHost)
            ReportInvalidLabel("ingress.host", invalidHost);
        else if (paths.Find(p => !IngressRouteMapper.IsPath(p)) is { } invalidPath)
            ReportInvalidLabel("ingress.path", invalidPath);
        else if (
            labels.TryGetValue("ingress.lb", out var policyName)
            && !IngressRouteMapper.Policies.TryGetValue(policyName, out policy)
        )
            ReportInvalidLabel("ingress.lb", policyName);
        else if (ReadPort("ingress.port") is { } port)
            yield return IngressRouteMapper.WithTls(
                new IngressRoute(port)
                {
                    Hosts = hosts,
                    Paths = paths,
                    Policy = policy,
                },
                tls
            );

        foreach (
            var unknownLabel in labels.Keys.Where(k =>
                k.StartsWith(LabelPrefix, StringComparison.Ordinal) && !SupportedLabels.Contains(k)
            )
        )
            service.Value.ReportError(
                "unknown_key",
                $"{service.Value.Path} has the unknown label {ComposeProblemCollector.Quote(unknownLabel)}.",
                $"Use one of {string.Join(", ", SupportedLabels)}."
            );
    }

    /// <returns>The port; 0 if the label is missing; null if its value is invalid.</returns>
    private int? ReadPort(string label)
    {
        if (labels.GetValueOrDefault(label) is not { } text)
            return 0;
        if (
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port is > 0 and <= ushort.MaxValue
        )
            return port;
        ReportInvalidLabel(label, text);
        return null;
    }

    private string[] ReadList(string label) =>
        (labels.GetValueOrDefault(label) ?? "").Split(
            ',',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
        );

    private void ReportInvalidLabel(string label, string text) =>
        service.Value.ReportError(
            "bad_label",
            $"{service.Value.Path}: the label {label} has the invalid value {ComposeProblemCollector.Quote(text)}."
        );
}
