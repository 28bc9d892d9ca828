using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Model.Stacks;
using Gantry.Testing;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose.Conformance;

[Trait(Tier.Name, Tier.System)]
public sealed class CorpusTests(ITestOutputHelper output)
{
    // Scores that must not fall: files accepted of all, and of those that an oracle accepts.
    private const int MinAccepted = 495;
    private const int MinOfOracles = 434;

    [Fact]
    public void Every_file_is_read_or_refused_for_a_named_reason()
    {
        var corpus = Corpus.Find();
        Assert.SkipWhen(corpus is null, "The corpus is not here: set GANTRY_CORPUS.");

        var reasons = new Dictionary<string, int>();
        var (accepted, total) = (0, 0);
        foreach (var file in corpus.Files())
        {
            total++;
            if (Reasons(file) is not { Count: > 0 } specified)
                accepted++;
            else
                specified.ForEach(r => reasons[r] = reasons.GetValueOrDefault(r) + 1);
        }

        output.WriteLine($"{accepted} of {total} files accepted. Why others are not:");
        Print(reasons);
        Assert.True(accepted >= MinAccepted, $"Only {accepted} files are accepted, fewer than {MinAccepted} before.");
    }

    /// <summary>Files that docker or docker-compose accepts but Gantry rejects are listed in refused.txt.</summary>
    [Fact]
    public void Every_file_that_an_oracle_accepts_is_accepted_or_refused_by_the_specification()
    {
        var corpus = Corpus.Find();
        Assert.SkipWhen(corpus is null, "The corpus is not here: set GANTRY_CORPUS.");

        var rejected = new List<string>();
        var (accepted, total) = (0, 0);
        foreach (var file in corpus.Files().Where(f => f.Oracles.Count > 0))
        {
            total++;
            var reasons = Reasons(file);
            accepted += reasons.Count == 0 ? 1 : 0;
            rejected.AddRange(reasons.Select(r => $"{file.Path["files/".Length..]} {r}"));
        }

        output.WriteLine($"Of {total} files that an oracle accepts {accepted} are accepted.");
        ReasonedList.AssertIs("refused.txt", rejected);
        Assert.True(
            accepted >= MinOfOracles,
            $"Only {accepted} files of the oracles are accepted, fewer than {MinOfOracles} before."
        );
    }

    [Fact]
    public void Every_written_file_survives_a_round_trip()
    {
        var corpus = Corpus.Find();
        Assert.SkipWhen(corpus is null, "The corpus is not here: set GANTRY_CORPUS.");

        foreach (var file in corpus.Files())
        {
            if (ComposeReader.Read("stack", file.Bundle) is not ComposeReadResult.ValidStack accepted)
                continue;
            foreach (var format in Enum.GetValues<ComposeOutputFormat>())
            {
                var rawText = ComposeFileWriter.Write(accepted.Stack, format);
                var again = ComposeReader.Read(
                    null,
                    new Bundle([new BundleFile(file.Path, rawText)], [], new Dictionary<string, string>(), [])
                    {
                        ProjectDirectory = file.Bundle.ProjectDirectory,
                    }
                );
                Assert.Equal(rawText, ComposeFileWriter.Write(again.AssertAccepted(), format));
                Assert.Equal(
                    [],
                    again
                        .Problems()
                        .Select(p => p.Code)
                        .Except(accepted.Warnings.Select(w => w.Code))
                        .Except(["unused", "bad_image"])
                );
            }
        }
    }

    private void Print(Dictionary<string, int> reasons)
    {
        foreach (
            var (reason, count) in reasons.OrderByDescending(r => r.Value).ThenBy(r => r.Key, StringComparer.Ordinal)
        )
            output.WriteLine($"{count, 5} {reason}");
    }

    // None when the file is accepted.
    private static List<string> Reasons(CorpusFile file)
    {
        var result = ComposeReader.Read("stack", file.Bundle);

        if (result is not ComposeReadResult.ValidationFailure failure)
            return [];
        var errors = failure.Problems.Where(p => p.Severity is ProblemSeverity.Error).ToList();
        Assert.NotEmpty(errors);
        Assert.All(errors, e => Assert.True(e.Line > 0 && e.Column > 0 && e.Message.Length > 0, $"{file.Path}: {e}"));
        return
        [
            .. errors
                .Select(e =>
                    e.Code is "unsupported_key" or "unknown_key" ? $"{e.Code} {e.Message.Split('\'')[1]}" : e.Code
                )
                .Distinct(),
        ];
    }
}
