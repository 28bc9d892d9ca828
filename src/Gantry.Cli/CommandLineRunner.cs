using System.CommandLine;
using Gantry.Backup;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Apps.Tasks;
using Gantry.Cli.Output;
using Gantry.Compose.Projects;

namespace Gantry.Cli;

/// <summary>
/// Runs one command line: parses it, executes it, and converts every outcome to text and an exit code.
/// </summary>
internal static class CommandLineRunner
{
    public static async Task<int> RunAsync(
        IReadOnlyList<string> args,
        CliEnvironment environment,
        CommandTreeExtension extension,
        CancellationToken ct
    )
    {
        var code = await RunAndReportErrorsAsync(
            () => ParseAndRunAsync(args, environment, extension, ct),
            args,
            environment,
            ct
        );

        // Flushing the output can fail too. If the reader closed it early, the exit code stays the same.
        var flushed = await RunAndReportErrorsAsync(() => FlushAsync(environment), args, environment, ct);
        return code == ExitCode.Ok ? flushed : code;
    }

    private static async Task<int> RunAndReportErrorsAsync(
        Func<Task<int>> action,
        IReadOnlyList<string> args,
        CliEnvironment environment,
        CancellationToken ct
    )
    {
        var printer = new Printer(environment);
        var isDebug = args.Contains("--debug");
        try
        {
            return await action();
        }
        catch (Exception ex) when (ex is CliException or ProjectException)
        {
            var error = ex as CliException ?? CliException.FromProject((ProjectException)ex);
            printer.WriteError(error);
            if (isDebug)
                printer.WriteNote(ex.ToString());
            return error.ExitCode;
        }
        catch (BackupException ex)
        {
            printer.WriteError(new CliException(ExitCode.Error, ex.Message));
            return ExitCode.Error;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
        catch (OutputClosedException)
        {
            // `gantry ps | head -1`: the reader closed the output, which is not an error.
            return ExitCode.Ok;
        }
        catch (Exception ex)
        {
            // The last boundary: a bug must end in an error message, not in a crash dump.
            printer.WriteError(
                new CliException(
                    ExitCode.Error,
                    $"Unexpected error: {ex.Message}",
                    "Run the command again with --debug and report the stack trace."
                )
            );
            if (isDebug)
                printer.WriteNote(ex.ToString());
            return ExitCode.Error;
        }
    }

    private static async Task<int> ParseAndRunAsync(
        IReadOnlyList<string> args,
        CliEnvironment environment,
        CommandTreeExtension extension,
        CancellationToken ct
    )
    {
        // Scripts and installers expect every program to support this flag.
        if (args is ["--version"])
            args = ["version", "--client"];
        if (args is [])
            args = ["--help"];
        var root = CommandTree.Create(environment, extension, new CompletionNameProvider());
        var parseResult = root.Parse(
            ExecArgumentSplitter.InsertSeparator(args, root),
            new ParserConfiguration { ResponseFileTokenReplacer = null }
        );
        if (CommandLineErrorReporter.DetectUnknownOption(parseResult) is { } unknown)
            throw unknown;
        if (parseResult.Errors.Count > 0)
            throw CommandLineErrorReporter.ToException(parseResult);
        if (CommandLineErrorReporter.DetectUnusedProjectOption(parseResult) is { } unused)
            throw unused;

        var configuration = new InvocationConfiguration
        {
            Output = environment.Out,
            Error = environment.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        };
        return await parseResult.InvokeAsync(configuration, ct);
    }

    private static async Task<int> FlushAsync(CliEnvironment environment)
    {
        await environment.Out.FlushAsync(CancellationToken.None);
        return ExitCode.Ok;
    }
}
