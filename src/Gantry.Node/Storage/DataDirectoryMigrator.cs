using System.Globalization;
using System.Text;
using System.Text.Json;
using Gantry.Host.Files;
using Gantry.Model.Migrations;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Storage;

/// <summary>Brings a node's state files to the data version of this build. The store has a version of its own.</summary>
internal sealed partial class DataDirectoryMigrator(string dataDirectory, DataFormat format, ILogger log)
{
    public const string VersionFile = "data-version";

    private readonly string _versionPath = Path.Combine(dataDirectory, VersionFile);

    public static DataDirectoryMigrator Create(string dataDirectory, ILoggerFactory logs) =>
        new(dataDirectory, DataFormat.Current, logs.CreateLogger<DataDirectoryMigrator>());

    /// <summary>Call it before any file is read. The version stays, because the previous binary may still return.</summary>
    /// <exception cref="NodeException">A newer build has written the directory, or a file cannot be replaced.</exception>
    public void ConvertFiles()
    {
        var version = ReadVersion();
        if (format.FindVersionProblem(dataDirectory, version) is { } problem)
            throw new NodeException(NodeFailure.StoreRefused, problem, "Nothing was changed.");

        foreach (var pattern in format.ListFilePatterns(version))
        {
            foreach (var path in ListFiles(pattern))
                ConvertFile(path, pattern, version);
        }
    }

    /// <summary>Makes older builds refuse the directory. Call it only when this binary is installed for good.</summary>
    public void SaveVersion()
    {
        try
        {
            if (ReadVersion() < format.Version)
                DurableFile.Write(_versionPath, Encoding.ASCII.GetBytes($"{format.Version}\n"));
        }
        catch (IOException ex)
        {
            // A node must start on a full disk. Its next start converts the files again, which changes nothing.
            LogNotSaved(_versionPath, ex.Message);
        }
    }

    private int ReadVersion()
    {
        if (!File.Exists(_versionPath))
            return 0;
        if (
            int.TryParse(
                File.ReadAllText(_versionPath).Trim(),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var version
            )
        )
            return version;
        throw new NodeException(
            NodeFailure.StoreRefused,
            $"{_versionPath} is damaged: it must contain a number.",
            "Delete it, unless a newer Gantry has run on this node."
        );
    }

    private string[] ListFiles(string pattern)
    {
        var path = Path.Combine(dataDirectory, pattern);
        var folder = Path.GetDirectoryName(path);
        return Directory.Exists(folder) ? Directory.GetFiles(folder, Path.GetFileName(path)) : [];
    }

    private void ConvertFile(string path, string pattern, int version)
    {
        try
        {
            if (format.ConvertFile(pattern, File.ReadAllBytes(path), version) is { } converted)
                DurableFile.Write(path, converted);
        }
        catch (JsonException)
        {
            // The reader of a damaged file knows whether the node can do without it.
        }
        catch (IOException ex)
        {
            throw new NodeException(
                NodeFailure.Other,
                $"Cannot convert {path} to data version {format.Version}: {ex.Message}",
                "Check the free space, and start Gantry again.",
                ex
            );
        }
    }

    [LoggerMessage(LogLevel.Warning, "Cannot write {Path}; the next start tries again: {Reason}")]
    private partial void LogNotSaved(string path, string reason);
}
