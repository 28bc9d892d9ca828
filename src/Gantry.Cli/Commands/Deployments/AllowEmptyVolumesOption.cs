using System.CommandLine;

namespace Gantry.Cli.Commands.Deployments;

/// <summary>The option <c>--allow-empty-volumes</c>.</summary>
internal static class AllowEmptyVolumesOption
{
    public static Option<bool> Create() =>
        new("--allow-empty-volumes")
        {
            Description =
                "Deploy even if a service then starts without the data that it has in an anonymous volume or a standby copy",
        };
}
