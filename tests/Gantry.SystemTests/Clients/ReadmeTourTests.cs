using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Clients;

/// <summary>Runs alone, because twelve containers are checked every second with a two-second timeout.</summary>
[Collection(nameof(Alone))]
public sealed class ReadmeTourTests(Stages stages) : IClassFixture<Stages>
{
    internal const string Tour = "tour";

    private const string TourBegins = "<!-- tour -->\n";
    private const string TourEnds = "<!-- /tour -->\n";

    [Fact]
    public async Task The_readme_tour_matches_the_real_terminal_output()
    {
        var ct = TestContext.Current.CancellationToken;
        var path = Path.Combine(Transcript.Folder(), "..", "..", "..", "..", "docs", "getting-started.md");
        var readme = await File.ReadAllTextAsync(path, ct);
        var (begin, end) = (
            readme.IndexOf(TourBegins, StringComparison.Ordinal) + TourBegins.Length,
            readme.IndexOf(TourEnds, StringComparison.Ordinal)
        );

        var (story, terminal) = await Transcript.PlayAndCompareAsync(stages, Tour, ct);

        await Transcript.CompareAsync(path, readme, readme[..begin] + story.AsMarkdown(terminal) + readme[end..], ct);
    }
}
