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
            RequireLinux(RunServerCommand.Create(environment)),
            RequireLinux(RunWorkerCommand.Create(environment)),
            DoctorCommand.Create(shared)
        );
        root.Subcommands.Single(command => command.Name == "ingress")
            .With(
                RequireLinux(IngressProcessCommands.CreateKeep()),
                RequireLinux(IngressProcessCommands.CreateServe())
            );
    }

    /// <summary>On other systems, the command and its subcommands keep their help, but refuse to run.</summary>
    private static Command RequireLinux(Command command)
    {
        if (OperatingSystem.IsLinux())
            return command;
        command.SetAction(Refuse);
        foreach (var subcommand in command.Subcommands)
            RequireLinux(subcommand);
        return command;

        static int Refuse(ParseResult _) =>
            throw new CliException(
                ExitCode.Error,
                "Gantry servers and workers run only on Linux.",
                "Run this command on a Linux machine. To manage a cluster from here, use gantry login."
            );
    }
}
