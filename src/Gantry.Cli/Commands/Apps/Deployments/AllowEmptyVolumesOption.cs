using System.CommandLine;

namespace Gantry.Cli.Commands.Apps.Deployments;

/// <summary>The option <c>--allow-empty-volumes</c>.</summary>
internal static class AllowEmptyVolumesOption
{
    public static Option<bool> Create() =>
        new("--allow-empty-volumes")
        {
            Description =
                "Let any service start empty, although a copy of its data exists. --accept does that for one volume",
        };
}
