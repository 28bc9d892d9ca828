using Gantry.Cli.Output;
using Gantry.Compose.Projects;

namespace Gantry.Cli.Commands;

/// <summary>Reads the file that an argument names.</summary>
internal static class InputFile
{
    /// <inheritdoc cref="ReadAsync"/>
    public static async Task<string> ReadTextAsync(CommandContext context, string? file, CancellationToken ct) =>
        ComposeProjectFileReader.Decode(
            await ReadAsync(context, file, ct),
            file is null or "-" ? "The input" : $"The file {file}"
        );

    /// <param name="file">Null or <c>-</c> for standard input.</param>
    /// <exception cref="CliException">The file cannot be read, or standard input is a terminal.</exception>
    public static async Task<byte[]> ReadAsync(CommandContext context, string? file, CancellationToken ct)
    {
        if (file is not (null or "-"))
            return await ComposeProjectFileReader.ReadBytesAsync(
                "file",
                file,
                Path.GetFullPath(file, context.Environment.WorkingDirectory),
                ct
            );
        if (context.Environment.InIsTerminal)
            throw CliException.CreateUsageError(
                "No value given.",
                "Specify a file, or pass the value on standard input."
            );
        using var value = new MemoryStream();
        await context.Environment.In.CopyToAsync(value, ct);
        return value.ToArray();
    }
}
