using Gantry.Host.Streams;
using Gantry.Wire;

namespace Gantry.Testing.Engine;

/// <summary>What the only worker of a cluster is told when it asks for an image.</summary>
internal static class NoImageSource
{
    public static async Task<Stream> OpenAsync(CancellationToken ct)
    {
        var answer = new MemoryStream();
        await answer.WriteMessageAsync(ImageOffer.FromProblem("no other node has the image"), ct);
        answer.Position = 0;
        return new DuplexStream(answer, Stream.Null);
    }
}
