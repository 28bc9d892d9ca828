using System.Collections.ObjectModel;
using System.Text.Json;
using Gantry.Compose.Projects;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Computes what a commit gives to a stack. Comments, formatting and files that the stack does not use do not count.</summary>
/// <param name="root">The folder of the checkout, which differs each time.</param>
internal sealed class CommitInputHasher(string root, Bundle bundle, StackSpec stack)
{
    /// <summary>The variable with the full hash of the commit.</summary>
    public const string CommitVariable = "GANTRY_COMMIT";

    private const int MaxContexts = 200;

    private readonly BuildInputHasher _builds = new(bundle.ProjectDirectory!, root);

    /// <summary>Returns the input, still without digests.</summary>
    /// <exception cref="GitException">A build context cannot be read, or there are too many.</exception>
    public SourceInput Compute(DeployRequest request, CancellationToken ct)
    {
        var valueFiles = stack
            .Secrets.Select(secret => secret.File)
            .Concat(stack.Configs.Select(config => config.File))
            .OfType<string>()
            .Select(GetFullPath)
            .ToHashSet();
        var values = new Bundle(
            [],
            [.. bundle.Files.Where(file => valueFiles.Contains(GetFullPath(file.Path)))],
            bundle
                .Variables.Where(variable => IsValue(variable.Key))
                .OrderBy(variable => variable.Key, StringComparer.Ordinal)
                .ToDictionary(),
            []
        );
        var hash = Hash([
            JsonWithoutDefaults.Write(
                stack with
                {
                    Services = [.. stack.Services.Select(service => service with { Build = null })],
                }
            ),
            JsonSerializer.Serialize(
                request with
                {
                    Bundle = values with { BuiltImages = request.Bundle.BuiltImages },
                    Strict = false,
                    // A new pattern in .gitignore changes no mounted file.
                    Sources = request.Sources?.Select(source => source with { Git = null }).ToList(),
                },
                ApiJsonContext.Default.DeployRequest
            ),
        ]);
        var builds = stack
            .Services.Where(service => service.Build is not null && !PreDeployJob.Matches(service))
            .ExceptBy(request.Bundle.BuiltImages.Keys, service => service.Name)
            .Select(service => new SourceBuild(service.Name, HashBuild(service, ct)));
        try
        {
            return new SourceInput(hash, ReadOnlyDictionary<string, string>.Empty, [.. builds]);
        }
        catch (Exception ex) when (ex is ArgumentException or IOException)
        {
            throw new GitException(
                $"Cannot read a build context. {ex.Message.Replace(root, ".", StringComparison.Ordinal)}"
            )
            {
                IsPermanent = true,
            };
        }
    }

    // Where the commit's variable is interpolated, it is part of the parsed stack.
    private bool IsValue(string variable) =>
        variable != CommitVariable
        || stack.Secrets.Any(secret => secret.Environment == variable)
        || stack.Configs.Any(config => config.Environment == variable);

    private string HashBuild(ServiceSpec service, CancellationToken ct)
    {
        if (_builds.Contexts + service.Build!.AdditionalContexts.Count >= MaxContexts)
            throw new GitException($"The stack has more than {MaxContexts} build contexts. Split it.")
            {
                IsPermanent = true,
            };

        // Changes of these files arrive without a new image.
        HashSet<string> delivered =
        [
            .. bundle.ComposeFiles.Select(file => Path.GetFullPath(file.Path, root)),
            .. bundle.Files.Select(file => GetFullPath(file.Path)),
            .. service.Container.Mounts.Select(mount => mount.ProjectPath).OfType<string>().Select(GetFullPath),
        ];
        return _builds.Compute(service.Build, delivered, ct);
    }

    private string GetFullPath(string path) => _builds.GetFullPath(path);

    private string Hash(IEnumerable<string> parts) =>
        StableHash.ComputeSha256Hex(string.Join('\0', parts).Replace(root, "", StringComparison.Ordinal));
}
