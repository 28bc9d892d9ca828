using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Nodes;
using Gantry.Cli.Output;
using Gantry.Model.Nodes;
using Gantry.Roles;

namespace Gantry.Commands;

/// <summary>
/// <c>gantry worker</c>: flags override <c>GANTRY_*</c> variables, which override the configuration file.
/// </summary>
internal static class RunWorkerCommand
{
    public static Command Create(CliEnvironment environment)
    {
        var machineOptions = new ServerAndWorkerOptions();
        var join = TextOption.Create(
            "--join",
            "Address of a manager; only needed for the first start, and after the manager has moved to another address",
            "https://HOST:4000"
        );
        var token = TextOption.Create(
            "--token",
            "Join token from 'gantry node token create'. To hide it from the process list, set GANTRY_TOKEN instead",
            "TOKEN"
        );
        var config = ServerAndWorkerOptions.CreateConfigOption();
        var command = new Command("worker", "Run a worker, which makes this machine a node of a cluster")
        {
            config,
            join,
            token,
            WorkerUninstallCommand.Create(environment),
        };
        machineOptions.AddTo(command);
        command.SetAction(
            (parseResult, ct) =>
            {
                var configuration = new LayeredConfiguration(
                    parseResult,
                    environment,
                    ServerConfigFile.Read(
                        parseResult.GetValue(config),
                        [
                            .. machineOptions.Names,
                            ServerAndWorkerOptions.GetSettingName(join),
                            ServerAndWorkerOptions.GetSettingName(token),
                        ]
                    )
                );
                var settings = machineOptions.Read(configuration);
                return new StandaloneWorkerRunner(
                    settings,
                    configuration.FindValue(join) is { } manager
                        ? NodeOptionParser.ParseManagerAddress("--join", manager)
                        : null,
                    ParseToken(configuration.FindValue(token)),
                    environment
                ).RunAsync(ct);
            }
        );
        return command;
    }

    // Do not print the token: messages end up in logs.
    private static EncodedJoinToken? ParseToken(string? text)
    {
        if (text is null)
            return null;
        return EncodedJoinToken.TryParse(text.Trim(), out var token)
            ? token
            : throw CliException.CreateUsageError(
                "The join token is invalid or incomplete.",
                "Join tokens start with gantry-join-1-. Create one on a manager: gantry node token create"
            );
    }
}
