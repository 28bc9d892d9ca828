using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Compose;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary><c>gantry build</c></summary>
internal static class BuildCommand
{
    public static Command Create(SharedArguments shared)
    {
        var services = shared.CreateProjectServicesArgument();
        var files = new StackFileOptions(shared.Common.Project);
        var noCache = new Option<bool>("--no-cache") { Description = "Run every step again" };
        var pull = new Option<bool>("--pull") { Description = "Pull the newest base images" };
        var arguments = new Option<string[]>("--build-arg")
        {
            Description = "Set a build argument; NAME alone takes its value from this shell. Can be repeated",
            HelpName = "NAME=VALUE",
        };
        return files
            .AddTo(new Command("build", "Build the project's images for the next deploy"))
            .With(services, noCache, pull, arguments, shared.Common.Quiet)
            .WithAction(shared, async (context, ct) =>
            {
                var values = context
                    .GetAll(arguments)
                    .Select(text => EnvironmentOptionParser.Parse(context, "--build-arg", text))
                    .Reverse()
                    .ToList();
                var names = context.Get(services);
                var builder = new DeployRequestBuilder(context, files, stack: null, prune: true, strict: false)
                {
                    Target = await new ProjectLocator(context, isChange: true) { Asks = false }.FindAsync(
                        stack: null,
                        ct
                    ),
                    Selection = names is [] ? null : new ServiceSelection(names),
                };
                var gathered = await builder.ReadAsync(ct);
                if (gathered.Reading is not ComposeReadResult.ValidStack(var stack, _))
                    throw ComposeProblemReporter.ToException(
                        (ComposeReadResult.ValidationFailure)gathered.Reading,
                        gathered.Bundle
                    );

                var chosen = stack
                    .Services.Where(service =>
                        service.Build is not null
                        && (names is [] || names.Contains(PreDeployJob.FindServiceName(service) ?? service.Name))
                    )
                    .ToList();
                if (chosen is [])
                    context.Printer.WriteNote("There is nothing to build: no such service has `build:`.");
                await builder.CreateBuilder(stack, gathered.Bundle).PrepareAsync(chosen, ApplyOptions, ct);
                return ExitCode.Ok;

                BuildSpec ApplyOptions(BuildSpec build) =>
                    build with
                    {
                        NoCache = build.NoCache || context.Get(noCache),
                        Pull = build.Pull || context.Get(pull),
                        Args = values
                            .Select(value => KeyValuePair.Create(value.Name, (string?)value.Value))
                            .UnionBy(build.Args, argument => argument.Key)
                            .ToDictionary(),
                    };
            });
    }
}
