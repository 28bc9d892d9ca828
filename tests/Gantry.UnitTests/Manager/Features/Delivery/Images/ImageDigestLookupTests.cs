using System.IO.Pipelines;
using System.Threading.Channels;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Testing;
using Gantry.UnitTests.Manager.Changes;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Features.Delivery.Images;

/// <summary>Tests digest lookups with slow registries and unreachable workers.</summary>
public sealed class ImageDigestLookupTests
{
    private readonly ManualTime _time = new();
    private readonly Channel<NodeCommand.ResolveImage> _requested = Channel.CreateUnbounded<NodeCommand.ResolveImage>();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_deploy_waits_for_registries_longer_than_half_a_minute()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.Store.UpdateAsync(tx => tx.Put(new SampleObjects().Node("n1")), Ct);

        // More images than the concurrency limit, so the last ones are still queued.
        var finding = Silent(rig).FindAsync(["a", "b", "c", "d", "e", "f"], "shop", [], Ct);
        for (var requested = 0; requested < 4; requested++)
            await _requested.Reader.ReadAsync(Ct);
        Assert.False(_requested.Reader.TryRead(out _));
        _time.Advance(TimeSpan.FromSeconds(30));

        var found = await finding;
        Assert.Empty(found.Digests);
        Assert.Equal(["a", "b", "c", "d", "e", "f"], found.Warnings.Select(w => w.Split(' ')[4]));
        Assert.All(found.Warnings, w => Assert.Contains("within 30 s", w, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Cancelling_the_request_cancels_the_lookup()
    {
        await using var rig = await ChangeRig.OpenAsync();
        await rig.Store.UpdateAsync(tx => tx.Put(new SampleObjects().Node("n1")), Ct);
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var finding = Silent(rig).FindAsync(["a"], "shop", [], stopCts.Token);
        await _requested.Reader.ReadAsync(Ct);

        await stopCts.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => finding);
    }

    [Fact]
    public async Task Digests_cannot_be_looked_up_without_a_node()
    {
        await using var rig = await ChangeRig.OpenAsync();

        var finding = Silent(rig).FindAsync(["a"], "shop", [], Ct);
        _time.Advance(TimeSpan.FromSeconds(5));

        var found = await finding;
        Assert.Contains("gantry node ls", Assert.Single(found.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_that_was_just_started_waits_for_its_node()
    {
        await using var rig = await ChangeRig.OpenAsync();
        var finding = Silent(rig).FindAsync(["a"], "shop", [], Ct);

        await rig.Store.UpdateAsync(tx => tx.Put(new SampleObjects().Node("n1")), Ct);

        Assert.Equal("a", (await _requested.Reader.ReadAsync(Ct)).Image);
        _time.Advance(TimeSpan.FromSeconds(30));
        await finding;
    }

    // A worker that opens the stream and never responds.
    private ImageDigestLookup Silent(ChangeRig rig) =>
        new(
            rig.Store,
            new DataKeyCipher(new byte[32]),
            ScriptedWorker.CreateClient(
                rig.Store,
                (_, command) =>
                {
                    _requested.Writer.TryWrite((NodeCommand.ResolveImage)command);
                    return new Pipe().Reader.AsStream();
                },
                _time
            ),
            _time
        );
}
