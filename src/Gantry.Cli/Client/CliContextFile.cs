using System.Text;
using Gantry.Cli.Output;
using Gantry.Host.Files;

namespace Gantry.Cli.Client;

/// <summary>
/// The command line's settings file: <c>GANTRY_CONFIG</c>, else <c>gantry/config.yaml</c> in the user's configuration
/// folder. It contains tokens, so it has mode 0600 and is replaced atomically.
/// </summary>
internal sealed class CliContextFile(string path)
{
    public string Path => path;

    public static CliContextFile FromEnvironment(Func<string, string?> getVariable)
    {
        if (getVariable("GANTRY_CONFIG") is { Length: > 0 } named)
            return new CliContextFile(named);
        var folder = getVariable("XDG_CONFIG_HOME") is { Length: > 0 } configured
            ? configured
            : System.IO.Path.Combine(getVariable("HOME") ?? "/", ".config");
        return new CliContextFile(System.IO.Path.Combine(folder, "gantry", "config.yaml"));
    }

    /// <returns>Empty if there is no file.</returns>
    /// <exception cref="CliException">The file cannot be read or has an invalid line.</exception>
    public CliContextFileContent Load()
    {
        try
        {
            return CliContextFileSerializer.Parse(File.ReadAllText(path), path);
        }
        catch (Exception ex) when (ex is FileNotFoundException or DirectoryNotFoundException)
        {
            return CliContextFileContent.Empty;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot read the context file {path}: {ex.Message}",
                "Make the file readable for this user, or set GANTRY_CONFIG to another file.",
                ex
            );
        }
    }

    /// <summary>Changes the file as it is now. Other commands wait meanwhile, so that none undoes the change of another.</summary>
    /// <returns>The new content.</returns>
    /// <exception cref="CliException">The file cannot be read or written.</exception>
    public CliContextFileContent Update(Func<CliContextFileContent, CliContextFileContent> change)
    {
        try
        {
            var folder = System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(path)) ?? "/";
            if (!Directory.Exists(folder))
                PrivateFolder.Create(folder);
            using var held = FileLock.AcquireFolder(folder);
            var before = Load();
            var after = change(before);
            if (after != before)
                Write(Encoding.UTF8.GetBytes(CliContextFileSerializer.Write(after)));
            return after;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot write the context file {path}: {ex.Message}",
                "Make the file and its directory writable for this user, or set GANTRY_CONFIG to another file.",
                ex
            );
        }
    }

    private void Write(byte[] content)
    {
        if (OutputFile.FindReplaceable(path) is { } target)
        {
            DurableFile.Write(target, content);
            return;
        }

        using var stream = OutputFile.Open(path, FileMode.Create, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        stream.Write(content);
    }
}
