using System.Diagnostics;
using Gantry.Testing;

namespace Gantry.UnitTests.Testing;

public sealed class IsolatedEnvironmentTests
{
    [Fact]
    public async Task A_test_process_is_isolated_from_the_user_environment()
    {
        var ct = TestContext.Current.CancellationToken;
        using var process = Process.Start(new ProcessStartInfo("env", ["-0"]) { RedirectStandardOutput = true })!;

        var variables = (await process.StandardOutput.ReadToEndAsync(ct)).Split('\0');

        Assert.DoesNotContain(variables.Select(v => v.Split('=')[0]), IsolatedEnvironment.IsUserSetting);
        Assert.Contains(variables, v => v.StartsWith($"HOME={Path.GetTempPath()}gt-user-", StringComparison.Ordinal));
    }
}
