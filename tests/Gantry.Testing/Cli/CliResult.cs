namespace Gantry.Testing.Cli;

internal sealed record CliResult(int ExitCode, string Out, string Error);
