using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Clients;

/// <summary>
/// Runs the completion scripts in their shells. PowerShell is not tested, because Debian does not package it.
/// </summary>
public sealed class CompletionScriptTests : IDisposable
{
    // Stubs what zsh provides only at a prompt: the typed words, the index of the current word, and the functions that
    // receive candidates.
    private const string ZshPrompt =
        "compdef() { :; }; compadd() { while [[ $1 == -* ]]; do [[ $1 == -S ]] && shift; shift; done; print -l -- ${(P)1}; }; _files() { print files; }; ";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-completion-");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("bash")]
    [InlineData("zsh")]
    [InlineData("fish")]
    public async Task Each_shell_parses_its_completion_script(string shell)
    {
        var (exitCode, _, errors) = await HostTool.TryRunAsync(Ct, shell, "-n", await ScriptAsync(shell));

        Assert.Equal((0, ""), (exitCode, errors));
    }

    [Theory]
    [InlineData("(gantry stack r)", "redeploy\nremove\nrm\nrollback")]
    [InlineData("(gantry completion '')", "bash\nfish\npwsh\nzsh")]
    [InlineData("(gantry validate -f '')", "files")]
    public async Task Zsh_gets_the_candidates_for_the_word_under_the_cursor(string words, string candidates)
    {
        var session = $"{ZshPrompt} source \"$0\"; words={words}; CURRENT=${{#words}}; _gantry";

        var output = await RunAsync("zsh", "-f", "-c", session, await ScriptAsync("zsh"));

        Assert.Equal(candidates, output);
    }

    [Theory]
    [InlineData("gantry stack r", "redeploy\nremove\nrm\nrollback")]
    [InlineData("gantry completion ", "bash\nfish\npwsh\nzsh")]
    [InlineData("gantry validate -f compose.y", "compose.yaml")]
    public async Task Fish_gets_the_candidates_for_the_word_under_the_cursor(string line, string candidates)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "compose.yaml"), "", Ct);

        var output = await RunAsync(
            "fish",
            "--no-config",
            "-c",
            "cd; source $argv[1]; complete -C $argv[2]",
            await ScriptAsync("fish"),
            line
        );

        Assert.Equal(candidates, output);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private async Task<string> ScriptAsync(string shell)
    {
        var path = Path.Combine(_folder.FullName, shell);
        var script = (await new GantryCommand(_folder.FullName).RunAsync(Ct, "completion", shell))
            .ExpectSuccess()
            .Output;
        await File.WriteAllTextAsync(path, script, Ct);
        return path;
    }

    private Task<string> RunAsync(params string[] command) =>
        HostTool.RunAsync(
            Ct,
            [
                "env",
                $"PATH={Path.GetDirectoryName(GantryBinary.Path)}:/usr/bin:/bin",
                $"HOME={_folder.FullName}",
                "GANTRY_HOST=unix:///nowhere/gantry.sock",
                .. command,
            ]
        );
}
