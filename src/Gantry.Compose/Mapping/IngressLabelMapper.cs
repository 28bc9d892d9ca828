using System.Globalization;
using Gantry.Model.Ingress;

namespace Gantry.Compose.Mapping;

/// <summary>The route of <c>ingress.host</c> and Gantry's other labels.</summary>
internal sealed class IngressLabelMapper(ServiceDeclaration service, IReadOnlyDictionary<string, string> labels)
{
    private const string LabelPrefix = "ingress.";

    private static readonly string[] OwnLabels =
    [
        "ingress.host",
        "ingress.path",
        "ingress.port",
        "ingress.tls",
        "ingress.lb",
    ];

    /// <summary>Swarm's users write them on the service, compose's on the container.</summary>
    public static IReadOnlyDictionary<string, string> MergeLabels(
        IReadOnlyDictionary<string, string> container,
        IReadOnlyDictionary<string, string> service
    ) =>
        container
            .Concat(service)
            .GroupBy(l => l.Key, StringComparer.Ordinal)
            .ToDictionary(g => g.Key, g => g.Last().Value, StringComparer.Ordinal);

    public IEnumerable<IngressRoute> ReadRoutes() =>
        labels.Keys.Any(k => k.StartsWith(LabelPrefix, StringComparison.Ordinal)) ? ReadLabels() : [];

    private IEnumerable<IngressRoute> ReadLabels()
    {
        var hosts = ReadList("ingress.host").Select(IngressHostNameNormalizer.Normalize).ToList();
        var paths = ReadList("ingress.path").ToList();
        var (policy, tls) = (LoadBalancingPolicy.RoundRobin, labels.GetValueOrDefault("ingress.tls"));
        if (hosts.Find(h => !IngressHostNameNormalizer.IsValid(h)) is { } host)
            ReportInvalidLabel("ingress.host", host);
        else if (paths.Find(p => !IngressRouteMapper.IsPath(p)) is { } path)
            ReportInvalidLabel("ingress.path", path);
        else if (
            labels.TryGetValue("ingress.lb", out var lb) && !IngressRouteMapper.Policies.TryGetValue(lb, out policy)
        )
            ReportInvalidLabel("ingress.lb", lb);
        else if (ReadPort("ingress.port") is { } port)
            yield return new IngressRoute(port)
            {
                Hosts = hosts,
                Paths = paths,
                Policy = policy,
                Tls =
                    tls is "true" ? IngressTlsKeywords.Auto
                    : tls is "false" or IngressTlsKeywords.Off ? null
                    : tls,
            };

        foreach (
            var unknown in labels.Keys.Where(k =>
                k.StartsWith(LabelPrefix, StringComparison.Ordinal) && !OwnLabels.Contains(k)
            )
        )
            service.Value.ReportError(
                "unknown_key",
                $"{service.Value.Path} has the unknown label {ComposeProblemCollector.Quote(unknown)}.",
                $"Use one of {string.Join(", ", OwnLabels)}."
            );
    }

    /// <returns>0 if the label is missing; null if it is wrong.</returns>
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
