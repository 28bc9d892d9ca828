using System.IO.Pipelines;
using Gantry.Testing;
using Gantry.Wire;
using Gantry.Wire.Images;

namespace Gantry.UnitTests.Wire;

public sealed class IncomingImageStreamTests
{
    [Fact]
    public async Task A_sender_may_take_minutes_to_begin_but_not_to_continue()
    {
        var ct = TestContext.Current.CancellationToken;
        var (time, pipe, buffer) = (new ManualTime(), new Pipe(), new byte[1]);
        await using var archive = new IncomingImageStream(pipe.Reader.AsStream(), "db", _ => { }, time);

        var first = archive.ReadAsync(buffer, ct).AsTask();
        time.Advance(TimeSpan.FromMinutes(2));
        await pipe.Writer.WriteAsync(new byte[1], ct);
        Assert.Equal(1, await first);

        var second = archive.ReadAsync(buffer, ct).AsTask();
        time.Advance(TimeSpan.FromSeconds(30));
        await Assert.ThrowsAsync<WorkerConnectionException>(() => second);
    }
}
