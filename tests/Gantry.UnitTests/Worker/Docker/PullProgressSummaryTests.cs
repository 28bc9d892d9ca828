using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.UnitTests.Worker.Docker;

public sealed class PullProgressSummaryTests
{
    private const long MiB = 1024 * 1024;

    private readonly PullProgressSummary _summary = new("web:1");

    [Fact]
    public void Layers_are_added_up()
    {
        Assert.Equal("Pulling web:1: 1 of 10 MiB.", _summary.Add(Line("a", 1 * MiB, 10 * MiB)));
        Assert.Equal("Pulling web:1: 6 of 30 MiB.", _summary.Add(Line("b", 5 * MiB, 20 * MiB)));
        Assert.Equal("Pulling web:1: 15 of 30 MiB.", _summary.Add(Line("a", 10 * MiB, 10 * MiB)));
    }

    [Fact]
    public void An_unchanged_progress_message_is_not_repeated()
    {
        _summary.Add(Line("a", 1 * MiB, 10 * MiB));

        Assert.Null(_summary.Add(Line("a", (1 * MiB) + 1_000, 10 * MiB)));
        Assert.Equal("Pulling web:1: 2 of 10 MiB.", _summary.Add(Line("a", 2 * MiB, 10 * MiB)));
    }

    [Fact]
    public void Status_lines_and_layers_without_a_size_produce_no_message()
    {
        Assert.Null(_summary.Add(new PullProgress { Status = "Pulling from library/busybox" }));
        Assert.Null(
            _summary.Add(
                new PullProgress
                {
                    Layer = "a",
                    Status = "Waiting",
                    Bytes = new ProgressBytes(null, null),
                }
            )
        );
        Assert.Null(_summary.Add(new PullProgress { Layer = "a", Status = "Pull complete" }));
    }

    [Fact]
    public void A_layer_with_only_a_size_counts_as_not_started() =>
        Assert.Equal("Pulling web:1: 0 of 10 MiB.", _summary.Add(Line("a", null, 10 * MiB)));

    private static PullProgress Line(string layer, long? current, long total) =>
        new()
        {
            Layer = layer,
            Status = "Downloading",
            Bytes = new ProgressBytes(current, total),
        };
}
