using System.Diagnostics;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Client;

/// <summary>Tests project files that are not regular files: endless or blocking ones.</summary>
public sealed class ComposeProjectFileReaderTests : IDisposable
{
    private readonly TempFolder _project = new();

    public void Dispose() => _project.Dispose();

    [Fact]
    public async Task An_endless_file_is_refused()
    {
        _project.Write("compose.yaml", "name: shop\nservices: {web: {image: x, env_file: /dev/zero}}\n");

        var result = await new CliRun(home: _project.Path).RunAsync("stack", "config", "--allow-outside");

        Assert.Equal(
            (
                7,
                "error: The env file /dev/zero is larger than 16 MiB.\nhint: Check that you specified the right file.\n"
            ),
            (result.ExitCode, result.Error)
        );
    }

    [Fact]
    public async Task Waiting_for_a_pipe_writer_can_be_interrupted()
    {
        using var interrupt = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        _project.Write("compose.yaml", "name: shop\nservices: {web: {image: x, env_file: pipe}}\n");
        var pipe = Path.Combine(_project.Path, "pipe");
        using (var created = Process.Start("mkfifo", pipe))
            await created.WaitForExitAsync(interrupt.Token);

        var running = Task.Run(
            () => new CliRun(home: _project.Path).RunAsync(interrupt.Token, "stack", "config"),
            TestContext.Current.CancellationToken
        );
        await interrupt.CancelAsync();

        Assert.Equal(
            130,
            (await running.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken)).ExitCode
        );

        // Whoever still waits in the system's call goes on.
        await using var writer = new FileStream(pipe, FileMode.Open, FileAccess.ReadWrite);
    }

    [Fact]
    public async Task A_file_can_be_read_from_a_pipe()
    {
        _project.Write("compose.yaml", "name: shop\nservices: {web: {image: x, env_file: pipe}}\n");
        var pipe = Path.Combine(_project.Path, "pipe");
        using (var created = Process.Start("mkfifo", pipe))
            await created.WaitForExitAsync(TestContext.Current.CancellationToken);

        var running = Task.Run(
            () => new CliRun(home: _project.Path).RunAsync("stack", "config"),
            TestContext.Current.CancellationToken
        );
        await File.WriteAllTextAsync(pipe, "A=from the pipe\n", TestContext.Current.CancellationToken);

        Assert.Contains("A: from the pipe", (await running).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("repo/.git", "../common.env", 0)]
    [InlineData("repo/.git", "../../common.env", 7)]
    [InlineData("repo/.git", "../.git/common.env", 7)]
    [InlineData("repo/app/.git", "../common.env", 7)]
    [InlineData(".git", "../common.env", 7)]
    public async Task An_env_file_may_be_anywhere_in_the_repository_unless_that_is_the_home_directory(
        string git,
        string file,
        int exitCode
    )
    {
        foreach (var folder in (string[])[".", "repo", git])
            _project.Write($"{folder}/common.env", "A=b\n");
        _project.Write("repo/app/compose.yaml", $"services: {{web: {{image: x, env_file: {file}}}}}\n");

        var result = await new CliRun(home: _project.Path).RunAsync("stack", "config", "-f", "repo/app/compose.yaml");

        Assert.Equal(exitCode, result.ExitCode);
    }
}
