namespace Gantry.SystemTests.Clients;

public sealed class TranscriptTests(Stages stages) : IClassFixture<Stages>
{
    public static IEnumerable<TheoryDataRow<string>> Files() =>
        Directory
            .EnumerateFiles(Transcript.Folder(), "*.txt")
            .Select(f => Path.GetFileNameWithoutExtension(f))
            .Where(f => f != ReadmeTourTests.Tour)
            .Order(StringComparer.Ordinal)
            .Select(f => new TheoryDataRow<string>(f));

    [Theory]
    [MemberData(nameof(Files))]
    public Task Output_matches_the_transcript(string transcript) =>
        Transcript.PlayAndCompareAsync(stages, transcript, TestContext.Current.CancellationToken);
}
