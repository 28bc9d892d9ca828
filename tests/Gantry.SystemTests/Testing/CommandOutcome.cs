namespace Gantry.SystemTests.Testing;

/// <summary>The output and exit code of a command.</summary>
internal sealed record CommandOutcome(int ExitCode, string Output, string Errors)
{
    public CommandOutcome ExpectSuccess() => Expect(0);

    /// <summary>Asserts the exit code, and includes the full output on failure.</summary>
    public CommandOutcome Expect(int exitCode)
    {
        Assert.True(
            ExitCode == exitCode,
            $"Exit code {ExitCode}, not {exitCode}.\n--- output\n{Output}\n--- errors\n{Errors}"
        );
        return this;
    }
}
