using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Commands.Apps.Stacks;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Jobs;

namespace Gantry.Cli.Commands.Apps.Jobs;

/// <summary><c>gantry run SERVICE [CMD…]</c></summary>
internal static class RunCommand
{
    public static Command Create(SharedArguments shared)
    {
        var (service, options, files) = (
            shared.CreateServiceArgument(),
            new RunOptions(),
            new StackFileOptions(shared.Common.Project)
        );
        var build = new BuildOptions();
        var command = new Command(
            "run",
            "Run a command in a new container. Exits with the exit code of the command. SERVICE is taken from the compose file, and STACK_SERVICE as it is deployed. STACK_SERVICE.N mounts the volumes of replica N"
        );
        List<Option> fileOptions =
        [
            .. files.AddToDeploy(command).With(build.All).With(shared.Common.FileAnswers).Options,
        ];
        return command
            .With(service)
            .With(options.All)
            .With(files.NoDependencies, shared.Common.Accept, shared.Common.Verbose)
            .WithAction(shared, async (context, ct) =>
            {
                var (name, request) = (context.Get(service), options.CreateRequest(context));
                await options.CheckInputAsync(context, ct);
                var fromFile = new FileCommandSubmitter(context, files, name, build.GetMode(context));
                var project = await fromFile.FindProjectAsync(isRequired: fileOptions.Exists(context.IsGiven), ct);
                var run = await (
                    project is null
                        ? CreateAsync(context, name, request, ct)
                        : fromFile.SubmitAsync(project, request, ct)
                );
                if (run.Notice is { } notice)
                    context.Printer.WriteNote(notice);
                if (!context.Get(options.Detach))
                    return await new OneOffCommandMonitor(context, run, context.Get(options.Remove)).FollowAsync(
                        request,
                        ct
                    );
                context.Printer.WriteLine($"{run.Stack}_{run.Service}");
                return ExitCode.Ok;
            });
    }

    // The name of a service may end in a number too.
    private static async Task<JobRun> CreateAsync(
        CommandContext context,
        string name,
        OneOffCommandRequest request,
        CancellationToken ct
    )
    {
        try
        {
            return await context.Api.CallAsync(JobApi.RunOnce.Bind(name, request).Accept(context.AcceptedDangers), ct);
        }
        catch (CliException ex)
            when (ex.ExitCode == ExitCode.NotFound
                && request.Slot is null
                && name.LastIndexOf('.') is > 0 and var dot
                && int.TryParse(name[(dot + 1)..], CultureInfo.InvariantCulture, out var slot)
            )
        {
            return await CreateAsync(context, name[..dot], request with { Slot = slot }, ct);
        }
    }
}
