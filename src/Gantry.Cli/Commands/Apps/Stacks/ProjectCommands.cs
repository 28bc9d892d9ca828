using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Commands.Apps.Services;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Services;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>Compose's commands that change the stack of a project without reading its files.</summary>
internal static class ProjectCommands
{
    public static Command CreateDown(SharedArguments shared)
    {
        var volumes = new Option<bool>("--volumes", "-v")
        {
            Description =
                "Remove the stack with its history and the data in its volumes, like 'gantry stack rm --volumes'",
        };
        var orphans = new Option<bool>("--remove-orphans")
        {
            Description = "Also stop services that are no longer in the compose file (always done)",
        };
        return Create(
                shared,
                "down",
                "Stop the project and free its ports. Volumes, secrets, variables and history stay"
            )
            .With(volumes, orphans, shared.Common.Yes)
            .WithAction(shared, async (context, ct) =>
            {
                var target = await BeginAsync(context, "stack stop STACK", ct);
                if (context.Get(volumes))
                    return await StackCommands.RemoveAsync(context, target.Stack, withVolumes: true, ct);

                var down = StackApi.TakeDown.Bind(target.Stack);
                var needsAnswer = !context.IsDryRun && !context.Get(context.Common.Yes);
                if (needsAnswer && !await ChangeEffects.ConfirmAsync(context, [down], $"Take {target.Stack} down?", ct))
                    return ExitCode.Error;

                return await new ChangeSubmitter(context).RunAsync(down, ct);
            });
    }

    public static Command CreateStop(SharedArguments shared) =>
        CreateSwitch(shared, "stop", StackApi.Stop, "Stop services");

    public static Command CreateStart(SharedArguments shared) =>
        CreateSwitch(shared, "start", StackApi.Start, "Start stopped services").With(shared.Common.Accept);

    public static Command CreateRestart(SharedArguments shared)
    {
        var services = shared.CreateProjectServicesArgument();
        return Create(
                shared,
                "restart",
                "Restart services, one replica at a time. Changes of the files need 'gantry up'"
            )
            .With(services)
            .WithAction(shared, async (context, ct) =>
            {
                var target = await BeginAsync(context, "service restart SERVICE", ct);
                var deployed = (await context.Api.CallAsync(StackApi.ListServices.Bind(target.Stack), ct)).Items;
                var names = context.Get(services) is [_, ..] given
                    ? [.. given.Select(target.GetShortName)]
                    : ListRestartable(deployed);
                var stopped = deployed
                    .Where(service => service.State == "stopped")
                    .Select(service => service.Name)
                    .ToHashSet();
                return await PerObjectCommandRunner.RunAsync(
                    context,
                    names,
                    name =>
                        new ChangeSubmitter(context).RunAsync(
                            stopped.Contains(name)
                                ? StackApi.Start.Bind(target.Stack).WithQuery("services", name)
                                : ServiceApi.Restart.Bind(target.GetFullName(name)),
                            ct
                        ),
                    ct
                );
            });
    }

    public static Command CreateScale(SharedArguments shared)
    {
        var counts = shared.CreateServiceReplicasArgument("Service and its new number of replicas, for example web=3");
        return Create(shared, "scale", "Set the number of replicas, until the next deploy")
            .With(counts, shared.Common.Accept)
            .WithAction(shared, async (context, ct) =>
            {
                var replicas = ServiceCommands.ParseReplicas(context.Get(counts));
                var target = await BeginAsync(context, "service scale SERVICE=REPLICAS", ct);
                return await ServiceCommands.ScaleAsync(context, replicas, target.GetFullName, ct);
            });
    }

    /// <summary>Finds the target of a change, and prints the line that names it.</summary>
    /// <inheritdoc cref="ProjectLocator.GetAsync"/>
    public static async Task<ProjectTarget> BeginAsync(CommandContext context, string alternative, CancellationToken ct)
    {
        new ChangeSubmitter(context).CheckOptions();
        var target = await new ProjectLocator(context, isChange: true).GetAsync(alternative, ct);
        target.Announce();
        return target;
    }

    /// <summary>Lists the services that keep running, each after those that it depends on.</summary>
    public static List<string> ListRestartable(IReadOnlyList<ServiceItem> services)
    {
        var awaited = OneTimeJobs.FindAwaited([.. services.Select(service => service.Spec)]);
        var left = services
            .Where(service => !service.Mode.IsJob && !awaited.Contains(service.Name) && service.State != "removing")
            .ToList();
        List<string> ordered = [];
        while (left is [var first, ..])
        {
            var next = left.Find(service =>
                !service.Spec.DependsOn.Any(needed => left.Exists(other => other.Name == needed.Service))
            ) ?? first;
            left.Remove(next);
            ordered.Add(next.Name);
        }

        return ordered;
    }

    private static Command Create(SharedArguments shared, string name, string description) =>
        new Command(name, description)
            .With(shared.Common.Project.Name, shared.Common.Project.Files)
            .WithChangeOptions(shared);

    private static Command CreateSwitch(
        SharedArguments shared,
        string name,
        ApiRoute<StackChangeResponse> route,
        string description
    )
    {
        var services = shared.CreateProjectServicesArgument();
        return Create(shared, name, description)
            .With(services)
            .WithAction(shared, async (context, ct) =>
            {
                var target = await BeginAsync(context, $"stack {name} STACK", ct);
                var names = context.Get(services) is [_, ..] given
                    ? string.Join(',', given.Select(target.GetShortName))
                    : null;
                return await new ChangeSubmitter(context).RunAsync(
                    route.Bind(target.Stack).WithQuery("services", names),
                    ct
                );
            });
    }
}
