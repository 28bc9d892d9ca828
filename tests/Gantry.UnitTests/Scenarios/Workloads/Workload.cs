using System.Text;

namespace Gantry.UnitTests.Scenarios.Workloads;

/// <summary>A stack that is generated from traits. Its service <c>web</c> has a route, and runs on nodes with a label.</summary>
internal sealed record Workload(Traits Traits)
{
    /// <summary>A workload has at most one trait of each row.</summary>
    private static readonly Traits[][] Choices =
    [
        [Traits.None, Traits.Replicated],
        [Traits.None, Traits.StopFirst, Traits.StartFirst],
        [Traits.None, Traits.LateListener],
        [Traits.None, Traits.None, Traits.None, Traits.Volume],
        [Traits.None, Traits.Dependency],
        [
            Traits.None,
            Traits.None,
            Traits.Sidecar,
            Traits.ListeningSidecar,
            Traits.SidecarWithVolume,
            Traits.ListeningSidecar | Traits.SidecarWithVolume,
            Traits.SharedTmpfs,
        ],
        [Traits.None, Traits.ChangingSidecar],
        [Traits.None, Traits.DependentSidecar],
    ];

    public int Replicas => Has(Traits.Replicated) ? 3 : 1;

    public bool HasSidecar => Has(Traits.Sidecar | Traits.ListeningSidecar | Traits.SidecarWithVolume);

    public static Workload Generate(Random random)
    {
        var traits = Traits.None;
        foreach (var choice in Choices)
            traits |= choice[random.Next(choice.Length)];
        return new Workload(traits);
    }

    /// <summary>Whether the workload has any of these traits.</summary>
    public bool Has(Traits traits) => (Traits & traits) != Traits.None;

    /// <param name="image">Replaces the image of <c>web</c>.</param>
    public string ToCompose(int version, string? image = null)
    {
        var file = new StringBuilder();
        file.AppendLine(
            $$"""
            volumes:
              data: {}
              state: {}
              socket: {driver_opts: {type: tmpfs, device: tmpfs} }
            services:
              web:
                image: {{image ?? GetImage()}}
                environment: {VERSION: '{{version}}'}
                volumes: [{{string.Join(", ", ListMounts())}}]
                depends_on: { {{(Has(Traits.Dependency) ? "db: {condition: service_healthy}" : "")}} }
                x-gantry: {ingress: {host: shop.test, port: 80} }
                deploy:
                  replicas: {{Replicas}}
                  placement: {constraints: [node.labels.web==yes]}
                  {{FormatOrder()}}
            """
        );
        if (Has(Traits.Dependency))
            file.AppendLine("  db: {image: warm, healthcheck: {test: [CMD, check]}}");
        if (HasSidecar)
            file.AppendLine(FormatSidecar(version));
        if (Has(Traits.SharedTmpfs))
            file.AppendLine("  helper: {image: app, volumes: ['socket:/socket']}");
        return file.ToString();
    }

    private string FormatSidecar(int version) =>
        $$"""
              helper:
                image: app
                network_mode: service:web
                environment: {VERSION: '{{(Has(Traits.ChangingSidecar) ? version : 0)}}'}
                volumes: [{{(Has(Traits.SidecarWithVolume) ? "'state:/state'" : "")}}]
                depends_on: { {{(Has(Traits.DependentSidecar) ? "web: {condition: service_healthy}" : "")}} }
            """;

    private string GetImage()
    {
        if (Has(Traits.ListeningSidecar))
            return "behind";
        return Has(Traits.LateListener) ? "late" : "server";
    }

    private IEnumerable<string> ListMounts()
    {
        if (Has(Traits.Volume))
            yield return "'data:/data'";
        if (Has(Traits.SharedTmpfs))
            yield return "'socket:/socket'";
    }

    private string FormatOrder()
    {
        if (Has(Traits.StopFirst))
            return "update_config: {order: stop-first}";
        return Has(Traits.StartFirst) ? "update_config: {order: start-first}" : "";
    }
}
