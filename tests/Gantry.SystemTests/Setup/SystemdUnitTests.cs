using System.Diagnostics;
using System.Runtime.CompilerServices;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Setup;

public sealed class SystemdUnitTests
{
    [Theory]
    [InlineData("gantry.service")]
    [InlineData("gantry-worker.service")]
    public async Task The_unit_file_passes_systemd_verification(string name)
    {
        var folder = Directory.CreateTempSubdirectory("gantry-unit-");
        try
        {
            // `systemd-analyze verify` checks that the program exists, so point the unit at the test binary.
            var unit = await File.ReadAllTextAsync(UnitFile(name), TestContext.Current.CancellationToken);
            var copy = Path.Combine(folder.FullName, name);
            var binary = GantryBinary.Path;
            var built = unit.Replace("/usr/local/bin/gantry", binary, StringComparison.Ordinal);
            await File.WriteAllTextAsync(copy, built, TestContext.Current.CancellationToken);

            var (exitCode, complaints) = await VerifyAsync(copy, TestContext.Current.CancellationToken);

            Assert.Equal(string.Empty, complaints);
            Assert.Equal(0, exitCode);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task<(int ExitCode, string Complaints)> VerifyAsync(string unit, CancellationToken ct)
    {
        using var verify = Process.Start(
            new ProcessStartInfo("systemd-analyze", ["verify", "--man=no", unit])
            {
                RedirectStandardError = true,
                RedirectStandardOutput = true,
            }
        )!;
        var complaints = await verify.StandardError.ReadToEndAsync(ct);
        await verify.WaitForExitAsync(ct);
        return (verify.ExitCode, complaints);
    }

    private static string UnitFile(string name, [CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "packaging", "systemd", name));
}
