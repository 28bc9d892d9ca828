using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// The program under test: as built beside the tests, or the one that <c>GANTRY_BINARY</c> names, such as a published
/// one.
/// </summary>
internal static class GantryBinary
{
    private static readonly AsyncLocal<string?> Other = new();

    private static readonly string Default = Environment.GetEnvironmentVariable("GANTRY_BINARY")
        is { Length: > 0 } named
        ? named
        : System.IO.Path.Combine(AppContext.BaseDirectory, "gantry");

    public static string Path => Other.Value ?? Default;

    /// <summary>Whether this is a JIT-compiled build instead of the published native binary.</summary>
    public static bool IsDebugBuild { get; } =
        File.Exists(System.IO.Path.ChangeExtension(Path, ".dll")) || File.Exists(Path + ".dll");

    /// <summary>Returns the binary of an earlier commit that build/baseline.sh builds.</summary>
    public static string GetBaseline(string commit)
    {
        var path = $"{Environment.GetEnvironmentVariable("BASELINE_FOLDER")}/{commit}/gantry";
        return File.Exists(path)
            ? path
            : throw new InvalidOperationException($"{commit} is not built. Run ./dev test-long upgrade.");
    }

    /// <summary>Makes the nodes and the commands that the work starts run another binary.</summary>
    public static async Task<T> UseAsync<T>(string path, Func<Task<T>> work)
    {
        Other.Value = path;
        return await work();
    }

    /// <returns>The path of a working copy in this folder.</returns>
    public static async Task<string> CopyAsync(string folder, CancellationToken ct)
    {
        // A file that this process writes stays busy while another test forks.
        await HostTool.RunAsync(ct, "cp", Path, $"{folder}/gantry");
        if (IsDebugBuild)
            File.CreateSymbolicLink($"{folder}/gantry.dll", $"{Path}.dll");
        return $"{folder}/gantry";
    }
}
