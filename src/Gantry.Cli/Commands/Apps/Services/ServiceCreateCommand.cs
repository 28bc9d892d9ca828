using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Gantry.Cli.Commands.Apps.Services.Flags;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose;

namespace Gantry.Cli.Commands.Apps.Services;

/// <summary><c>gantry service create</c>: deploys a stack with one service, from docker's options.</summary>
internal static class ServiceCreateCommand
{
    public static Command Create(SharedArguments shared)
    {
        var deployer = new ServiceFileDeployer(isSharedVolume =>
            [
                SettingFlags.Create(
                    "--mode",
                    "MODE",
                    "deploy.mode",
                    "replicated (default), global, replicated-job or global-job"
                ),
                SettingFlags.Create("--replicas", "N", "deploy.replicas", "Number of replicas"),
                .. CollectionFlags.ListForCreate(isSharedVolume),
            ]
        );
        var created = new Command(
            "create",
            "Create a service without a compose file, with the options of docker service create"
        );
        var image = created.AddArgument("IMAGE", "Image to run");
        var arguments = created.Declare(
            new Argument<string[]>("COMMAND")
            {
                Description = "Replaces the CMD of the image",
                Arity = ArgumentArity.ZeroOrMore,
            }
        );
        var name = created.AddText("--name", "NAME", "Name of the service and its stack (default: a random one)");
        var env = created.AddTexts(
            "--env",
            "NAME=VALUE",
            "Set an environment variable. With only NAME, the value is taken from this shell",
            "-e"
        );
        var envFiles = created.AddTexts("--env-file", "FILE", "Read environment variables from a file");
        created.With([.. deployer.Flags.Options, deployer.NoResolveImage]);
        var withAuth = created.AddFlag(
            "--with-registry-auth",
            "Ignored, because registry logins are always sent. Exists for compatibility with docker"
        );
        return created
            .With(shared.Common.Accept)
            .WithChangeOptions(shared)
            .WithAction(shared, async (context, ct) =>
            {
                var file = SingleServiceFile.Create(
                    context.Get(name) ?? $"service-{RandomNumberGenerator.GetHexString(6, lowercase: true)}"
                );
                file.Set("image", SingleServiceFile.Quote(context.Get(image)));
                if (context.Get(arguments) is [_, ..] command)
                    file.Set("command", new JsonArray([.. command.Select(SingleServiceFile.Quote)]));
                List<(string Name, string Value)> variables = [];
                foreach (var path in context.GetAll(envFiles))
                    variables.AddRange(await EnvironmentOptionParser.ReadFileAsync(context, path, ct));
                variables.AddRange(
                    context.GetAll(env).Select(text => EnvironmentOptionParser.Parse(context, "--env", text))
                );
                foreach (var (variable, value) in variables)
                    file.GetMap("environment")[variable] = SingleServiceFile.Quote(value);
                await RejectUsedNameAsync(context, file.StackName, ct);
                return await deployer.RunAsync(context, file, current: null, hasNewImage: true, ct);
            });
    }

    // The server refuses it too, but in terms of the API.
    private static async Task RejectUsedNameAsync(CommandContext context, string name, CancellationToken ct)
    {
        var stacks = await context.Api.CallAsync(StackApi.List, ct);
        if (stacks.Items.Any(stack => stack.Name == name))
            throw new CliException(
                ExitCode.Conflict,
                $"The name '{name}' is used by another service or stack.",
                "Choose another --name, or change the service with 'gantry service update'."
            );
    }
}
