using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Delivery.Images;

/// <summary><c>gantry image …</c></summary>
internal static class ImageCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("image", "Manage images").With(
            CreateLs(shared),
            CreatePush(shared),
            CreateRm(shared),
            ImagePruneCommand.Create(shared)
        );

    private static TableDefinition<ImageItem> DefineTable() =>
        new(
            ApiJsonContext.Default.ImageItem,
            image => image.Identity ?? image.Reference,
            image => image.Reference,
            [
                new("IMAGE", (image, _) => image.Reference),
                new("DIGEST", (image, _) => image.Identity ?? ""),
                new("SIZE", (image, _) => image.Bytes == 0 ? "-" : ByteSizeFormatter.Format(image.Bytes)),
                new("REGISTRY", (image, _) => image.IsIncomplete ? "layers missing"
                    : image.IsInRegistry ? "yes"
                    : "-"),
                new("NODES", (image, _) => string.Join(", ", image.Nodes)),
                new("USED BY", (image, _) => string.Join(", ", image.UsedBy)),
            ],
            new Dictionary<string, FilterKeyDefinition<ImageItem>>
            {
                ["reference"] = new(image => [image.Reference]),
                ["node"] = new(image => image.Nodes),
            }
        );

    private static Command CreateLs(SharedArguments shared)
    {
        return SharedArguments
            .CreateListCommand("List the images on the nodes and in the cluster's registry")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(ImageApi.List, DefineTable, ct));
    }

    private static Command CreateRm(SharedArguments shared)
    {
        var images = SharedArguments.ToVariadic(
            shared.CreateNameArgument(
                "IMAGE",
                "Name with a tag or a digest",
                new CompletionSource(ImageApi.List, "reference")
            )
        );
        return new Command(
            "rm",
            "Remove tags from the cluster's registry, and their images unless another tag or a stack needs them"
        )
            .With(images, shared.Common.DryRun)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(images),
                    async name =>
                    {
                        var removal = await context.ChangeAsync(ImageApi.Remove.Bind(new ImageSelection(name)), ct);
                        context.Printer.WriteLine(context.IsDryRun ? $"Would remove {name}." : name);
                        if (!removal.IsDeleted)
                            context.Printer.WriteNote(
                                $"The image of {name} stays in the registry, because another tag, an index or a stack needs it."
                            );
                        return ExitCode.Ok;
                    },
                    ct
                ));
    }

    private static Command CreatePush(SharedArguments shared)
    {
        var command = new Command(
            "push",
            "Send images from this machine to the cluster: to its registry if the name begins with gantry.internal or a manager's address, otherwise to a node. Nodes copy them from there when they need them"
        );
        var images = command.Declare(
            new Argument<string[]>("IMAGE")
            {
                Description = "Name or ID of an image in Docker on this machine",
                Arity = ArgumentArity.OneOrMore,
            }
        );
        var node = command.Declare(
            shared.CreateNodeFilter(
                "Node that receives the images (default: one with an earlier version, or else the one with the most free disk space)"
            )
        );
        return command
            .With(shared.Common.Quiet)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(images),
                    async name =>
                    {
                        if (await new LocalDocker(context.Environment).FindAsync([name], ct) is not [var image, ..])
                            throw new CliException(
                                ExitCode.NotFound,
                                $"Image '{name}' not found in Docker on this machine.",
                                "List the local images with 'docker image ls'."
                            );
                        var target = new ImagePushTarget(Model.Services.ImageReferenceParser.IsId(name) ? null : name)
                        {
                            Node = context.Get(node),
                            MovesTag = true,
                        };
                        var pusher = new ImagePusher(context.Api, context.Printer, context.IsQuiet);
                        var result = await pusher.PushAsync(image, target, ct);
                        if (result.Warning is { } warning)
                            context.Printer.WriteWarning(warning);
                        var place = result.Node is null ? "in the cluster's registry" : $"on node {result.Node}";
                        context.Printer.WriteLine(
                            context.IsQuiet
                                ? result.Id
                                : $"{(result.Warning is null ? name : result.Id)} is now {place}."
                        );
                        return ExitCode.Ok;
                    },
                    ct
                ));
    }
}
