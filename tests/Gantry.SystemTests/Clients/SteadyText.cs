using System.Text.RegularExpressions;

namespace Gantry.SystemTests.Clients;

/// <summary>
/// Normalizes output that varies between runs: times, durations, usage, and machine-specific names and addresses. Each
/// object keeps one ID throughout a story.
/// </summary>
internal sealed partial class SteadyText
{
    private const string IdLetters = "abcdefghijklmnopqrstuvwxyz234567";
    private const int ShownIdLength = 8;

    private readonly Dictionary<string, string> _names = [];
    private readonly HashSet<string> _ids = [];
    private readonly Dictionary<string, string> _steadyIds = [];

    /// <summary>Registers a replacement for a text in the transcript.</summary>
    public void Rename(string text, string clock) => _names[text] = clock;

    public void KnowIds(IEnumerable<string> ids)
    {
        foreach (var id in ids)
            _ids.Add(id[..ShownIdLength]);
    }

    public string Normalize(string printed) =>
        string.Join(
            '\n',
            SteadyTables
                .Normalize(
                    SteadyProgress.Normalize(
                        Recent().Replace(Addresses().Replace(printed, "${before}[\"192.0.2.1\"]"), "${before}…")
                    ),
                    Line
                )
                .Select(line => line.TrimEnd())
        );

    private string Line(string line)
    {
        foreach (var (text, clock) in _names.OrderByDescending(n => n.Key.Length))
            line = line.Replace(text, clock, StringComparison.Ordinal);
        line = LongHex()
            .Replace(line, found =>
                found.Value.StartsWith("sha256:", StringComparison.Ordinal)
                    ? $"sha256:{new string('0', 64)}"
                    : new string('c', found.Length)
            );
        line = QuotedYamlId().Replace(line, "$1$2");
        line = IdText().Replace(line, found => SteadyId(found.Value));
        line = Instant()
            .Replace(line, found =>
                $"2026-01-02T03:04:05{Fraction(found.Groups["fraction"].Length)}{found.Groups["zone"].Value}"
            );
        line = Ago().Replace(line, "5 seconds ago");
        line = ShortSpan().Replace(line, "$1 5 s$2");
        line = Took().Replace(line, "$1 1.5s");
        line = Within().Replace(line, "1.5s");
        line = Address().Replace(line, "10.128.0.2");
        line = Share().Replace(line, "1.5%");
        line = Revision().Replace(line, "$1\"1.42\"");
        line = Share01().Replace(line, "${before}0.015");
        line = Seconds().Replace(line, "${before}1.5");
        line = Kernel().Replace(line, "${before}6.1.0-18-amd64");
        line = EngineApiVersion().Replace(line, "${before}1.48");
        line = Usage().Replace(line, "${before}1048576");
        return Size().Replace(line, "4MiB");
    }

    // Trailing zeros are omitted, so a seven-digit fraction sometimes has only six digits.
    private static string Fraction(int length) =>
        length switch
        {
            0 => "",
            <= 4 => ".678",
            _ => ".6789012",
        };

    private string SteadyId(string text)
    {
        var displayText = text[..ShownIdLength];
        if (!_ids.Contains(displayText))
            return text;
        if (!_steadyIds.TryGetValue(displayText, out var clock))
        {
            clock = GetId(_steadyIds.Count + 1);
            _steadyIds.Add(displayText, clock);
        }

        return clock[..text.Length];
    }

    /// <summary>Returns a stable, realistic value for the n-th ID of a story.</summary>
    private static string GetId(int number)
    {
        var bits = (ulong)number * 0x9E3779B97F4A7C15;
        return string.Create(16, bits, static (letters, bits) =>
        {
            for (var i = 0; i < letters.Length; i++)
                letters[i] = IdLetters[(int)((bits >> (4 * i)) & 15) * 2 + (i % 2)];
        });
    }

    [GeneratedRegex(@"\b(sha256:)?[0-9a-f]{64}\b|\b(?=\d*[a-f])[0-9a-f]{12}\b")]
    private static partial Regex LongHex();

    // YAML quotes those that begin with a digit.
    [GeneratedRegex(@"^(\s*\w+: )""([a-z2-7]{16})""$")]
    private static partial Regex QuotedYamlId();

    [GeneratedRegex(@"(?<![a-z0-9])([a-z2-7]{16}|[a-z2-7]{8})(?![a-z0-9])")]
    private static partial Regex IdText();

    [GeneratedRegex(@"\b20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d(?<fraction>\.\d+)?(?<zone>Z|\+00:00)")]
    private static partial Regex Instant();

    [GeneratedRegex(@"\b(less than a second|about an? \w+|\d+ (second|minute|hour)s?) ago\b", RegexOptions.IgnoreCase)]
    private static partial Regex Ago();

    [GeneratedRegex(@"(for|,) \d+ s\b( ago)?")]
    private static partial Regex ShortSpan();

    [GeneratedRegex(@"\b(after|in|watched for) \d+(\.\d)?s\b")]
    private static partial Regex Took();

    [GeneratedRegex(@"^\d+\.\ds$")]
    private static partial Regex Within();

    [GeneratedRegex(@"\b10\.\d+\.\d+\.\d+\b")]
    private static partial Regex Address();

    [GeneratedRegex(@"\b\d+(\.\d+)?%")]
    private static partial Regex Share();

    [GeneratedRegex(@"(""?revision""?: )""\d+\.\d+""")]
    private static partial Regex Revision();

    [GeneratedRegex(@"(?<before>""(cpuShare|loadOneMinute)"": )[\d.]+(E-\d+)?")]
    private static partial Regex Share01();

    [GeneratedRegex(@"(?<before>""(memoryUsedBytes|diskUsedBytes|memoryBytes(?="": [1-9])|diskBytes|cpus)"": )\d+")]
    private static partial Regex Usage();

    [GeneratedRegex(@"(?<before>""readyAfterSeconds"": )[\d.]+")]
    private static partial Regex Seconds();

    [GeneratedRegex(@"(?<before>""kernel"": "")[^""]+")]
    private static partial Regex Kernel();

    [GeneratedRegex(@"(?<before>""engineApiVersion"": "")[0-9.]+")]
    private static partial Regex EngineApiVersion();

    // Matches a machine's addresses, whose number varies.
    [GeneratedRegex(@"(?<before>""addresses"": )\[\s*""[0-9a-f.:]+""(,\s*""[0-9a-f.:]+"")*\s*\]")]
    private static partial Regex Addresses();

    // Matches usage data collected since the server started, which may be absent.
    [GeneratedRegex(@"(?<before>""(io|cpuLastHour)"": )(null|\{[^}]*\}|\[[^\]]*\])")]
    private static partial Regex Recent();

    [GeneratedRegex(@"\b\d+(\.\d+)?(B|KiB|MiB|GiB)\b")]
    private static partial Regex Size();
}
