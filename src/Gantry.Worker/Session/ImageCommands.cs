using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.NodeOperations;
using Gantry.Model.Stacks;
using Gantry.Wire;
using Gantry.Worker.Commands;
using Gantry.Worker.Docker;
using static Gantry.Wire.NodeCommand;

namespace Gantry.Worker.Session;

/// <summary>The manager's commands about images and registries.</summary>
internal sealed class ImageCommands(IEngine engine, NodeImagePuller puller, ImageGarbageCollector collector)
{
    /// <summary>A proxy in front of a registry may respond with a whole page.</summary>
    private const int MaxReasonLength = 500;

    public void AddTo(NodeCommandTable table)
    {
        table.Add<CheckLogin>((check, call) => CheckLoginAsync(check.Login, call.Aborted));
        table.Add<ResolveImage, string>((resolve, call) => ResolveAsync(resolve, call.Aborted));
        table.Add<PrepareImage>((prepare, call) => PrepareAsync(prepare.Task, call.Aborted));
        table.Add<PruneImages, IReadOnlyList<PrunedImage>>(
            (prune, call) => collector.PruneAsync(prune.IsDryRun, call.Aborted)
        );
        table.AddStream<SendImage>((send, stream, ct) => puller.Transfers.SendAsync(send.Image, stream, ct));
        table.AddStream<ReceiveImage>((receive, stream, ct) => puller.Transfers.ReceiveAsync(receive, stream, ct));
    }

    private async Task PrepareAsync(AssignedTask task, CancellationToken ct) =>
        await puller.EnsureAsync(
            task.Image,
            task.Container,
            progress: _ => { },
            ct,
            task.ImageContent,
            new ImageOwner(task.Stack, task.Service)
        );

    private async Task CheckLoginAsync(RegistryLogin login, CancellationToken ct)
    {
        try
        {
            await engine.CheckLoginAsync(EngineRegistryAuth.FromLogin(login), ct);
        }
        catch (EngineException ex)
        {
            throw ToFailure(ex);
        }
    }

    private async Task<string> ResolveAsync(ResolveImage command, CancellationToken ct)
    {
        try
        {
            var auth = command.Login is { } login ? EngineRegistryAuth.FromLogin(login) : null;
            return (await engine.Images.InspectInRegistryAsync(command.Image, auth, ct)).Descriptor.Digest;
        }
        catch (EngineException ex)
        {
            throw ToFailure(ex);
        }
    }

    private static NodeOperationException ToFailure(EngineException ex) =>
        new(ex.Message.Length <= MaxReasonLength ? ex.Message : ex.Message[..MaxReasonLength] + "…", ex);
}
