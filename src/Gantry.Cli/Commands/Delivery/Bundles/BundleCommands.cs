using System.CommandLine;

namespace Gantry.Cli.Commands.Delivery.Bundles;

/// <summary><c>gantry bundle …</c></summary>
internal static class BundleCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("bundle", "Carry a stack and its images to a site without internet").With(
            BundleCreateCommand.Create(shared),
            BundleLoadCommand.Create(shared)
        );
}
