using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Cluster.Operations;
using Gantry.Cli.Commands.Cluster.Provisioning;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose.Projects;
using Gantry.Model.Api;
using Gantry.Model.Provisioning;

namespace Gantry.Cli.Commands.Cluster.Swarms;

/// <summary><c>gantry swarm …</c></summary>
internal static class SwarmCommands
{
    public static Command Create(SharedArguments shared)
    {
        var common = new ResourceCommands(shared, ResourceKind.Swarm);
        return new Command("swarm", "Set up Docker Swarm on nodes, beside Gantry's own tasks").With(
            CreateCreate(shared),
            common.CreateLs(),
            CreateDeploy(shared, common),
            common.CreateAddNode(),
            common.CreateRemoveNode(),
            common.CreateRepair(),
            common.CreateRm(
                "Remove one or more Swarms, with their services, secrets and configs. Their volumes are kept",
                deleteData: null
            )
        );
    }

    private static Command CreateCreate(SharedArguments shared)
    {
        var command = new Command("create", "Create a Swarm from the engines of nodes, connected over the mesh");
        var name = command.AddArgument("NAME", "Name of the Swarm");
        var nodes = command.Declare(
            ResourceCommands.CreateNodesOption("Its nodes. The first one is the manager, and the others are workers")
        );
        return command
            .With(shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
                new ResourceClient(context, ResourceKind.Swarm).CreateAsync(
                    context.Get(name),
                    new ResourceSpec(ResourceCommands.ParseNodes(context.Get(nodes))),
                    ct
                )
            );
    }

    private static Command CreateDeploy(SharedArguments shared, ResourceCommands common)
    {
        var (name, stack) = (
            common.CreateNameArgument(),
            new Argument<string>("STACK") { Description = "Name of the stack in the Swarm" }
        );
        var files = new Option<string[]>("--file", "-f", "--compose-file", "-c")
        {
            Description = "Stack file; repeat to merge several in order",
            HelpName = "FILE",
            Required = true,
        };
        return new Command(
            "deploy",
            "Run 'docker stack deploy --prune' on the Swarm's manager. It does not wait for the services"
        )
            .With(name, stack, files, shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var source = new ComposeFileOptions(
                    context.GetAll(files),
                    [],
                    [],
                    context.Get(stack),
                    ProjectDirectory: null,
                    AllowsOutside: false
                );
                var gathered = await new LocalProject(context.Environment, source).GatherWholeAsync(ct);
                var operation = await context.ChangeAsync(
                    ResourceApi.DeployToSwarm.Bind(
                        context.Get(name),
                        new SwarmDeployRequest(context.Get(stack), gathered.Bundle with { RegistryLogins = [] })
                    ),
                    ct
                );
                if (context.IsDryRun)
                    context.Printer.WriteLine($"Would deploy {context.Get(stack)} on {operation.Node}.");
                else
                    await new OperationMonitor(context, operation.Batch).FollowAsync(ct);
                return ExitCode.Ok;
            });
    }
}
