using System.Text;
using Gantry.Worker.Docker;

namespace Gantry.UnitTests.Worker.Docker;

public sealed class EngineRecordTests
{
    [Fact]
    public void The_engine_address_comes_from_the_flag_then_the_variable_then_the_default()
    {
        Assert.Equal("/a.sock", EngineAddress.From("unix:///a.sock", "unix:///b.sock").SocketPath);
        Assert.Equal("/b.sock", EngineAddress.From(flag: null, "unix:///b.sock").SocketPath);
        Assert.Equal("unix:///var/run/docker.sock", EngineAddress.From(flag: "", dockerHost: "").ToString());
    }

    [Theory]
    [InlineData("tcp://10.0.0.1:2375")]
    [InlineData("/var/run/docker.sock")]
    [InlineData("unix://docker.sock")]
    public void An_address_that_is_not_a_unix_socket_is_refused_with_its_source(string text)
    {
        var e = Assert.Throws<FormatException>(() => EngineAddress.From(flag: null, text));

        Assert.Matches($"DOCKER_HOST .*'{text}'", e.Message);
        Wording.Check(e.Message);
    }

    [Fact]
    public void Versions_are_ordered_by_number()
    {
        Assert.True(new EngineApiVersion(1, 9) < new EngineApiVersion(1, 41));
        Assert.Equal(new EngineApiVersion(1, 41), EngineApiVersion.Parse("1.41"));
        Assert.Null(EngineApiVersion.Parse("1.x"));
        Assert.Null(EngineApiVersion.Parse(text: null));
    }

    [Fact]
    public void A_timestamp_is_written_in_seconds_and_nanoseconds()
    {
        Assert.Equal("5.000000007", new EngineTimestamp(5_000_000_007).ToString());
        Assert.Equal(
            "1893456000.000000100",
            EngineTimestamp.From(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero).AddTicks(1)).ToString()
        );
    }

    [Fact]
    public void A_filter_keeps_every_value_of_a_key()
    {
        var filter = EngineObjectFilter.FromLabel("a=1").With("label", "b").With("type", "container");

        Assert.Equal("""{"label":["a=1","b"],"type":["container"]}""", filter.ToQuery());
        Assert.Null(EngineObjectFilter.None.ToQuery());
    }

    [Fact]
    public void A_login_is_encoded_as_url_safe_base64_json_and_never_prints_its_password()
    {
        var login = new EngineRegistryAuth("registry.test:5000", "anna", "p?>~");

        var json = Encoding.UTF8.GetString(
            Convert.FromBase64String(login.ToHeader().Replace('-', '+').Replace('_', '/'))
        );

        Assert.DoesNotContain('+', login.ToHeader());
        Assert.DoesNotContain('/', login.ToHeader());
        Assert.Contains("\"serveraddress\":\"registry.test:5000\"", json);
        Assert.Contains("\"username\":\"anna\"", json);
        Assert.Equal("login of anna at registry.test:5000", login.ToString());
    }

    [Fact]
    public async Task Frames_are_split_by_their_headers()
    {
        byte[] bytes = [1, 0, 0, 0, 0, 0, 0, 2, .. "ab"u8, 2, 0, 0, 0, 0, 0, 0, 1, .. "c"u8, 1, 0, 0, 0, 0, 0, 0, 0];

        var frames = await ReadAsync(bytes, tty: false);

        Assert.Equal(
            [
                (OutputStreamType.StandardOutput, "ab"),
                (OutputStreamType.StandardError, "c"),
                (OutputStreamType.StandardOutput, ""),
            ],
            frames
        );
        Assert.Equal([(OutputStreamType.StandardOutput, "plain")], await ReadAsync("plain"u8.ToArray(), tty: true));
    }

    [Theory]
    [InlineData(new byte[] { 1, 0, 0, 0 }, "ended in the middle of a frame header (4 of 8 bytes)")]
    [InlineData(new byte[] { 1, 0, 0, 0, 0, 0, 0, 9, 65 }, "ended in the middle of a frame (1 of 9 bytes)")]
    [InlineData(new byte[] { 104, 101, 108, 108, 111, 32, 119, 111 }, "is not in Docker's stream format")]
    [InlineData(new byte[] { 1, 0, 0, 0, 255, 255, 255, 255 }, "is not in Docker's stream format")]
    [InlineData(new byte[] { 3, 0, 0, 0, 0, 0, 0, 3, 98, 97, 100 }, "Docker closed the stream: bad")]
    public async Task Malformed_output_throws_an_engine_exception(byte[] bytes, string reason)
    {
        var e = await Assert.ThrowsAsync<EngineException>(() => ReadAsync(bytes, tty: false));

        Assert.Contains(reason, e.Message);
    }

    private static async Task<List<(OutputStreamType, string)>> ReadAsync(byte[] bytes, bool tty)
    {
        var reader = new OutputFrameReader(new MemoryStream(bytes), reason =>
            EngineException.CreateUnreachable(
                new EngineCallDescription("read"),
                EngineAddress.Default,
                reason,
                cause: null
            )
        );
        var frames = new List<(OutputStreamType, string)>();
        await foreach (var frame in reader.ReadAsync(tty, TestContext.Current.CancellationToken))
            frames.Add((frame.Source, Encoding.UTF8.GetString(frame.Bytes.Span)));
        return frames;
    }
}
