using System.CommandLine;
using Gantry.Cli;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Commands;
using Gantry.Doctor;

namespace Gantry;

/// <summary>The commands that run or check a part of the cluster on this machine.</summary>
internal static class MachineCommands
{
    /// <inheritdoc cref="CommandTreeExtension"/>
    public static void AddTo(RootCommand root, SharedArguments shared, CliEnvironment environment)
    {
        root.With(
            RunServerCommand.Create(environment),
            RunWorkerCommand.Create(environment),
            DoctorCommand.Create(shared)
        );
        root.Subcommands.Single(command => command.Name == "ingress")
            .With(IngressProcessCommands.CreateKeep(), IngressProcessCommands.CreateServe());
    }
}
