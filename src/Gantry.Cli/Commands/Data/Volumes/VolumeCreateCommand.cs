using System.CommandLine;
using Gantry.Cli.Commands.Cluster.Provisioning;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Provisioning;

namespace Gantry.Cli.Commands.Data.Volumes;

/// <summary><c>gantry volume create</c></summary>
internal static class VolumeCreateCommand
{
    public static Command Create(SharedArguments shared)
    {
        var command = new Command("create", "Create a volume that services and stacks can share");
        var name = command.AddArgument("VOLUME", "Name of the volume");
        var driver = command.AddText("--driver", "DRIVER", "Volume driver (default local)", "-d");
        var options = command.AddTexts("--opt", "KEY=VALUE", "Set an option of the driver", "-o");
        var labels = command.Declare(LabelOption.Create());
        var isShared = command.AddFlag(
            "--shared",
            "Export it from --node with NFS, so that tasks on all nodes can mount it"
        );
        var node = command.Declare(shared.CreateNodeFilter("With --shared: the node that keeps the data"));
        var folder = command.AddText(
            "--folder",
            "PATH",
            "With --shared: the folder to export, below the node's --shared-dir (default: the name of the volume)"
        );
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                Option[] excluded = context.Get(isShared) ? [driver, options, labels] : [node, folder];
                if (excluded.FirstOrDefault(context.IsGiven) is { } misplaced)
                    throw CliException.CreateUsageError(
                        $"{misplaced.Name} cannot be used {(context.Get(isShared) ? "with" : "without")} --shared."
                    );
                if (context.Get(isShared))
                {
                    var server = context.Get(node)
                        ?? throw CliException.CreateUsageError("--shared needs --node, the node that keeps the data.");
                    return await new ResourceClient(context, ResourceKind.Volume).CreateAsync(
                        context.Get(name),
                        new ResourceSpec([server]) { Folder = context.Get(folder) },
                        ct
                    );
                }

                var request = new CreateVolumeRequest(
                    context.Get(name),
                    context.Get(driver) ?? "local",
                    LabelOption.Parse(context.GetAll(options)),
                    LabelOption.Parse(context.GetAll(labels))
                );
                await context.Api.SendAsync(VolumeApi.Create.Bind(request).AsDryRun(context.IsDryRun), ct);
                context.Printer.WriteLine(context.IsDryRun ? $"Would create volume {request.Name}." : request.Name);
                return ExitCode.Ok;
            });
    }
}
