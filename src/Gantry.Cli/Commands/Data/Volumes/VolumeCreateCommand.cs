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
        var name = new Argument<string>("VOLUME") { Description = "Name of the volume" };
        var driver = new Option<string?>("--driver", "-d")
        {
            Description = "Volume driver (default local)",
            HelpName = "DRIVER",
        };
        var options = new Option<string[]>("--opt", "-o")
        {
            Description = "Set an option of the driver",
            HelpName = "KEY=VALUE",
        };
        var labels = LabelOption.Create();
        var isShared = new Option<bool>("--shared")
        {
            Description = "Export it from --node with NFS, so that tasks on all nodes can mount it",
        };
        var node = shared.CreateNodeFilter("With --shared: the node that keeps the data");
        var folder = TextOption.Create(
            "--folder",
            "With --shared: the folder to export, below the node's --shared-dir (default: the name of the volume)",
            "PATH"
        );
        return new Command("create", "Create a volume that services and stacks can share")
            .With(name, driver, options, labels, isShared, node, folder, shared.Common.DryRun)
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
