using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Deployments;

/// <summary>Docker's <c>--resolve-image</c>: when a deploy resolves image tags to digests.</summary>
internal static class ResolveImageOption
{
    public static Option<string?> Create() =>
        new("--resolve-image")
        {
            Description =
                "When to resolve image tags to digests. changed (default): only when the image name in the compose file changes; "
                + "always: query the registry at every deploy, and update services whose tag points to a new image; "
                + "never: do not resolve tags, so nodes may run different images with the same tag",
            HelpName = "WHEN",
            CompletionSources = { "changed", "always", "never" },
        };

    /// <exception cref="CliException">The value is unknown.</exception>
    public static ImageTagResolutionMode Parse(string? when) =>
        when switch
        {
            null or "changed" => ImageTagResolutionMode.Changed,
            "always" => ImageTagResolutionMode.Always,
            "never" => ImageTagResolutionMode.Never,
            _ => throw CliException.CreateUsageError($"--resolve-image {when}: must be changed, always or never."),
        };
}
