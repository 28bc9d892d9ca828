using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Imports;

/// <summary>Writes the generated files of imported stacks. Only their owner can read them: variables may be passwords.</summary>
internal static class ImportedFileWriter
{
    /// <summary>Writes each stack into a folder of its name. It replaces no file.</summary>
    /// <exception cref="CliException">A file exists with other content, or cannot be written.</exception>
    public static void Write(string root, IEnumerable<ImportPlanStack> stacks)
    {
        var files = stacks
            .SelectMany(
                stack => stack.Bundle.ComposeFiles.Concat(stack.Bundle.Files),
                (stack, file) =>
                    (Path: Path.GetFullPath(Path.Combine(root, stack.Name, file.Path)), Content: file.GetBytes())
            )
            .ToList();
        if (
            files.Exists(file =>
                !file.Path.StartsWith(
                    Path.TrimEndingDirectorySeparator(root) + Path.DirectorySeparatorChar,
                    StringComparison.Ordinal
                )
            )
        )
            throw new CliException(ExitCode.Error, $"The server named a file outside {root}. Nothing was written.");

        try
        {
            if (
                files
                    .Find(file => File.Exists(file.Path) && !File.ReadAllBytes(file.Path).SequenceEqual(file.Content))
                    .Path is
                { } changed
            )
                throw new CliException(
                    ExitCode.Conflict,
                    $"{changed} exists, and differs from what runs now. Nothing was changed.",
                    "An import deploys only the files that it generates. Move this one away, or choose another --dir."
                );

            foreach (var (path, content) in files)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                DurableFile.Write(path, content);
            }
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot write to {root}: {ex.Message}",
                "Choose another --dir.",
                ex
            );
        }
    }
}
