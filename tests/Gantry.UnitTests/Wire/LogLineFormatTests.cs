using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Gantry.Host.Streams;
using Gantry.Model.Api;
using Gantry.Wire;

namespace Gantry.UnitTests.Wire;

public sealed class LogLineFormatTests
{
    private static readonly string[] Pieces =
    [
        "a",
        " ",
        "\"",
        "\\",
        "\n",
        "\e[31m",
        "<",
        "ü",
        "😀",
        "\0",
        new('x', 40_000),
    ];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Lines_are_the_json_of_the_api_and_are_read_back(int seed)
    {
        var random = new Random(seed);
        var lines = Enumerable.Range(0, 100).Select(_ => CreateLine(random)).ToList();
        var written = new ArrayBufferWriter<byte>();

        var bytes = lines.Sum(line => LogLineFormat.Write(line, written));

        byte[] expected =
        [
            .. lines.SelectMany(line =>
                JsonSerializer.SerializeToUtf8Bytes(line, ApiJsonContext.Default.LogLine).Append((byte)'\n')
            ),
        ];
        Assert.Equal(expected, written.WrittenSpan);
        Assert.Equal(expected.Length, bytes);
        using var stream = new MemoryStream(expected[..^1]);
        Assert.Equal(
            lines,
            await stream.ReadLinesAsync(LogLineFormat.Read, Ct).SelectMany(batch => batch).ToListAsync(Ct)
        );
    }

    [Fact]
    public void No_member_is_left_out() =>
        Assert.Equal(
            ["task", "stream", "at", "text", "kind"],
            ApiJsonContext.Default.LogLine.Properties.Select(member => member.Name)
        );

    [Fact]
    public void A_member_of_a_later_version_is_skipped() =>
        Assert.Equal("up", LogLineFormat.Read("""{"new":{"text":"no"},"text":"up"}"""u8).Text);

    [Fact]
    public async Task Lines_arrive_before_the_stream_ends_and_half_a_line_is_an_error()
    {
        var pipe = new Pipe();
        await pipe.Writer.WriteAsync("{\"text\":\"whole\"}\n\n{\"text\":\"half\""u8.ToArray(), Ct);
        await using var lines = pipe.Reader.AsStream().ReadLinesAsync(LogLineFormat.Read, Ct).GetAsyncEnumerator(Ct);

        Assert.True(await lines.MoveNextAsync());
        Assert.Equal("whole", Assert.Single(lines.Current).Text);
        await pipe.Writer.CompleteAsync();
        await Assert.ThrowsAnyAsync<JsonException>(async () => await lines.MoveNextAsync());
    }

    private static LogLine CreateLine(Random random) =>
        new(
            "shop_web.1",
            "stdout",
            DateTimeOffset.UnixEpoch.AddTicks(random.NextInt64(1L << 54)),
            string.Concat(random.GetItems(Pieces, random.Next(5)))
        )
        {
            Kind = random.Next(2) == 0 ? null : LogLine.Match,
        };
}
