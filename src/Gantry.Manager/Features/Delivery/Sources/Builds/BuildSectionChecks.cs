using Gantry.Compose.Projects;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>Finds the fields of a <c>build</c> section that would reach beyond the repository, or have no effect in the cluster.</summary>
/// <param name="folder">The project folder.</param>
/// <param name="root">The folder of the checkout.</param>
internal sealed class BuildSectionChecks(string folder, string root)
{
    private readonly ProjectBoundary _boundary = new(root, home: null) { Root = root };

    /// <returns>One sentence for each such field.</returns>
    public IEnumerable<string> FindProblems(ServiceSpec service) =>
        ListUnsupportedFields(service.Build!)
            .Concat(ListForeignInputs(service.Build!))
            .Select(field =>
                $"Service '{service.Name}': the cluster does not build with {field}. Remove that, or build the image in CI."
            );

    private static IEnumerable<string> ListUnsupportedFields(BuildSpec build)
    {
        (bool IsUsed, string Field)[] fields =
        [
            (build.Privileged, "build.privileged"),
            (build.Entitlements.Count > 0, "build.entitlements"),
            (build.Ssh.Count > 0, "build.ssh"),
            (build.Network is not (null or "none" or "default"), $"build.network: {build.Network}"),
            (build.CacheTo.Count > 0, "build.cache_to"),
            (build.CacheFrom.Any(source => source.Contains('=')), "a build.cache_from other than the name of an image"),
            (build.Tags.Count > 0, "build.tags"),
            (build.Provenance is not (null or "false"), "build.provenance"),
            (build.Sbom is not (null or "false"), "build.sbom"),
            (
                build.Secrets.Any(secret => secret.Id.AsSpan().ContainsAny(",\"")),
                "a comma or a quote in the target of a secret"
            ),
        ];
        return fields.Where(field => field.IsUsed).Select(field => field.Field);
    }

    private IEnumerable<string> ListForeignInputs(BuildSpec build)
    {
        var contexts = build.AdditionalContexts.Values.Where(context =>
            BuildSpec.GetContextService(context) is null
            && !context.StartsWith("docker-image://", StringComparison.Ordinal)
        );
        return contexts
            .Prepend(build.Context)
            .Concat(build.Dockerfile is { } file ? [Path.Combine(build.Context, file)] : [])
            .Where(path => RemoteComposePathDetector.Is(path) || !_boundary.Contains(Path.GetFullPath(path, folder)))
            .Select(path => $"{path}, which is outside the repository");
    }
}
