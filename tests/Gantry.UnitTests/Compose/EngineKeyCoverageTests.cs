using System.Runtime.CompilerServices;
using Gantry.Compose.Mapping;
using Gantry.Testing.EngineKeys;

namespace Gantry.UnitTests.Compose;

/// <summary>
/// Every key that the reader takes is deployed on a real engine by the cluster tests, or says why not.
/// </summary>
public sealed class EngineKeyCoverageTests
{
    private static IEnumerable<string> Taken =>
        SupportedComposeKeys.Tables.SelectMany(t => t.Keys.Select(k => $"{t.Place}.{k}"));

    // Rejected keys count too, because the error from the engine or the deploy shows that the key was understood.
    private static HashSet<string> Deployed { get; } =
    [.. EngineRows.All.Concat<KeyRow>(RefusedRows.ByEngine).Concat(RefusedRows.AtDeploy).SelectMany(r => r.FullKeys)];

    [Fact]
    public void Every_key_is_deployed_on_a_real_engine_or_says_why_not() =>
        Assert.Equal([], Taken.Where(k => !IsDeployed(k) && !Elsewhere.All.Any(e => e.Covers(k) || IsBelow(e.Key, k))));

    [Fact]
    public void No_test_case_names_an_unknown_key() => Assert.Empty(Deployed.Except(Taken));

    [Fact]
    public void No_exemption_exists_for_a_key_that_is_tested_in_a_container() =>
        Assert.Empty(
            Elsewhere
                .All.Where(e => !Taken.Any(k => e.Covers(k) && !EngineRows.All.Any(r => r.FullKeys.Contains(k))))
                .Select(e => e.Key)
        );

    [Fact]
    public void Every_exemption_names_an_existing_test() =>
        Assert.Equal(
            [],
            Elsewhere
                .All.Select(e => e.Test)
                .Where(t => Directory.GetFiles(Tests(), t, SearchOption.AllDirectories).Length == 0)
        );

    /// <summary>A section is covered if any key in it is covered.</summary>
    internal static bool IsShownBy(KeyRow row, string key) => row.FullKeys.Any(k => k == key || IsBelow(k, key));

    private static bool IsDeployed(string key) => Deployed.Any(d => d == key || IsBelow(d, key));

    private static bool IsBelow(string key, string section)
    {
        var place = section.StartsWith('.') ? section[1..] : section;
        return key.StartsWith(place, StringComparison.Ordinal)
            && key.Length > place.Length
            && key[place.Length] is '.' or '[';
    }

    private static string Tests([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", ".."));
}
