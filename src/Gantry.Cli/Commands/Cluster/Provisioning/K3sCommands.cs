using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Provisioning;

namespace Gantry.Cli.Commands.Cluster.Provisioning;

/// <summary><c>gantry k3s …</c></summary>
internal static class K3sCommands
{
    public static Command Create(SharedArguments shared)
    {
        var common = new ResourceCommands(shared, ResourceKind.K3s);
        return new Command("k3s", "Set up K3s clusters on nodes. Tested with a stand-in, not with K3s itself").With(
            CreateCreate(shared),
            common.CreateLs(),
            CreateKubeconfig(shared, common),
            common.CreateAddNode(),
            common.CreateRemoveNode(),
            common.CreateRepair(),
            common.CreateRm(
                "Remove one or more K3s clusters from their nodes. Their data folders are kept",
                new Option<bool>("--delete-data")
                {
                    Description = "Also delete the data folders, with the local persistent volumes",
                }
            )
        );
    }

    private static Command CreateCreate(SharedArguments shared)
    {
        var command = new Command(
            "create",
            "Install K3s on nodes, connected over the mesh. This was not run with K3s itself, only with a stand-in"
        );
        var name = command.AddArgument("NAME", "Name of the K3s cluster");
        var nodes = command.Declare(
            ResourceCommands.CreateNodesOption("Its nodes. The first one is the server, and the others are agents")
        );
        var isHighlyAvailable = command.AddFlag("--ha", "Make the first three nodes servers, with embedded etcd");
        var version = command.Declare(
            new Option<string>("--version")
            {
                Description = "The release of K3s, for example v1.34.3+k3s1",
                HelpName = "VERSION",
                Required = true,
            }
        );
        var checksums = command.Declare(
            new Option<string[]>("--sha256")
            {
                Description = "Checksum of the binary; repeat it for nodes of several architectures",
                HelpName = "CHECKSUM",
                Required = true,
            }
        );
        var source = command.AddText(
            "--source",
            "URL|FILE",
            "URL of the binary, or its absolute path on each node (default: the release page of K3s)"
        );
        return command
            .With(shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
            {
                var spec = new ResourceSpec(ResourceCommands.ParseNodes(context.Get(nodes)))
                {
                    IsHighlyAvailable = context.Get(isHighlyAvailable),
                    Release = new K3sRelease(context.Get(version)!, context.GetAll(checksums), context.Get(source)),
                };
                return new ResourceClient(context, ResourceKind.K3s).CreateAsync(context.Get(name), spec, ct);
            });
    }

    private static Command CreateKubeconfig(SharedArguments shared, ResourceCommands common)
    {
        var name = common.CreateNameArgument();
        return new Command("kubeconfig", "Print the kubeconfig of the cluster's administrator")
            .With(name)
            .WithAction(shared, async (context, ct) =>
            {
                var item = await context.Api.CallAsync(ResourceApi.GetKubeconfig.Bind(context.Get(name)), ct);
                context.Printer.WriteLine(item.Kubeconfig.TrimEnd());
                return ExitCode.Ok;
            });
    }
}
