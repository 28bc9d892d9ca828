using System.Text;
using Gantry.Worker.Docker;

namespace Gantry.UnitTests.Worker.Session;

public sealed class LogLineAssemblerTests
{
    private const string Time = "2030-01-01T00:00:00.123456789Z";

    [Fact]
    public void A_line_has_its_time_and_no_carriage_return()
    {
        var (timestamp, text) = Assert.Single(new LogLineAssembler(tty: false).Add(Bytes($"{Time} hello there\r\n")));

        Assert.Equal("hello there", text);
        Assert.Equal(
            new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero),
            new DateTimeOffset(timestamp.Year, timestamp.Month, timestamp.Day, 0, 0, 0, TimeSpan.Zero)
        );
    }

    [Fact]
    public void A_timestamp_is_truncated_and_never_rounded_up()
    {
        var (timestamp, _) = Assert.Single(new LogLineAssembler(tty: false).Add(Bytes($"{Time} hello\n")));

        Assert.Equal(
            123_456_700,
            timestamp.Nanosecond + (timestamp.Microsecond * 1000) + (timestamp.Millisecond * 1_000_000)
        );
    }

    [Fact]
    public void Fragments_are_joined_into_one_line_even_when_split_within_a_character()
    {
        var lines = new LogLineAssembler(tty: false);
        var word = Bytes("aü");

        Assert.Empty(lines.Add([.. Bytes(Time + " "), .. word[..2]]));
        var (_, text) = Assert.Single(lines.Add([.. Bytes(Time + " "), .. word[2..], (byte)'\n']));

        Assert.Equal("aü", text);
    }

    [Fact]
    public void An_unterminated_last_line_is_emitted_when_the_stream_ends()
    {
        var lines = new LogLineAssembler(tty: false);
        Assert.Empty(lines.Add(Bytes($"{Time} last")));

        Assert.Equal("last", lines.Flush()?.Text);
        Assert.Null(lines.Flush());
    }

    /// <summary>S41.</summary>
    [Fact]
    public void A_line_over_a_mebibyte_is_marked_truncated_and_the_next_line_is_intact()
    {
        var lines = new LogLineAssembler(tty: false);
        for (var piece = 0; piece < 128; piece++)
            Assert.Empty(lines.Add(Bytes($"{Time} {new string('a', 16 << 10)}")));

        var (cut, next) = (
            Assert.Single(lines.Add(Bytes($"{Time} \n"))).Text,
            Assert.Single(lines.Add(Bytes($"{Time} next\n"))).Text
        );

        Assert.StartsWith($"{new string('a', 1 << 20)} [{1 << 20} ", cut, StringComparison.Ordinal);
        Assert.Equal("next", next);
    }

    /// <summary>S41.</summary>
    [Fact]
    public void Invalid_UTF8_bytes_are_replaced() =>
        Assert.Equal(
            "a\uFFFDb",
            Assert.Single(new LogLineAssembler(tty: false).Add([.. Bytes($"{Time} a"), 0xFF, .. Bytes("b\n")])).Text
        );

    [Fact]
    public void An_empty_line_is_preserved()
    {
        Assert.Equal("", Assert.Single(new LogLineAssembler(tty: false).Add(Bytes($"{Time} \n"))).Text);
        Assert.Equal("", Assert.Single(new LogLineAssembler(tty: true).Add(Bytes($"{Time} \r\n"))).Text);
    }

    [Fact]
    public void Terminal_output_may_be_split_at_any_point()
    {
        var lines = new LogLineAssembler(tty: true);
        var whole = Bytes($"{Time} one\r\n{Time} two ü\r\n{Time} three");

        var texts = whole.SelectMany(b => lines.Add([b])).Select(l => l.Text).ToList();

        Assert.Equal(["one", "two ü"], texts);
        Assert.Equal("three", lines.Flush()?.Text);
    }

    /// <summary>moby#37681.</summary>
    [Fact]
    public void A_long_terminal_line_has_no_timestamps_between_its_fragments()
    {
        var piece = new string('=', 16 * 1024);
        const string Written = "2029-01-01T00:00:00.000000000Z ";

        var (_, text) = Assert.Single(
            new LogLineAssembler(tty: true).Add(Bytes($"{Time} {piece}{Time} {piece}{Time} {Written}end\r\n"))
        );

        Assert.Equal($"{piece}{piece}{Written}end", text);
    }

    [Fact]
    public void Text_without_a_time_is_kept_as_it_is() =>
        Assert.Equal("no time here", Assert.Single(new LogLineAssembler(tty: false).Add(Bytes("no time here\n"))).Text);

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
