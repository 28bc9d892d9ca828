using System.Text;
using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Cli.Output;
using Gantry.Host.Files;

namespace Gantry.Cli.Client;

/// <summary>The recovery keys on this client, beside the context file. Gantry never changes or removes one.</summary>
internal sealed class RecoveryKeyFolder(CliEnvironment environment)
{
    private const string Extension = ".key";

    public string Path { get; } =
        System.IO.Path.Combine(
            System.IO.Path.GetDirectoryName(
                System.IO.Path.GetFullPath(CliContextFile.FromEnvironment(environment.Variable).Path)
            )!,
            "recovery-keys"
        );

    public bool Has(string cluster) => File.Exists(System.IO.Path.Combine(Path, cluster + Extension));

    /// <summary>Saves a key as <c>CLUSTER.key</c>, and a later key of the same cluster as <c>CLUSTER.KEY_ID.key</c>.</summary>
    /// <returns>The file that has the key.</returns>
    /// <exception cref="CliException">It cannot be written.</exception>
    public string Save(string cluster, RecoveryKey key)
    {
        try
        {
            PrivateFolder.Create(Path);
            using var held = FileLock.AcquireFolder(Path);
            if (ReadAll().FirstOrDefault(saved => saved.Key.Id == key.Id) is { File: { } known })
                return known;
            var file = System.IO.Path.Combine(Path, (Has(cluster) ? $"{cluster}.{key.Id}" : cluster) + Extension);
            DurableFile.Write(file, Encoding.ASCII.GetBytes($"{key.Export()}\n"));
            return file;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot save the recovery key in {Path}: {ex.Message}",
                "Save the output of 'gantry backup key' yourself.",
                ex
            );
        }
    }

    /// <summary>Leaves out the files that are no keys.</summary>
    public List<(string File, RecoveryKey Key)> ReadAll()
    {
        List<(string, RecoveryKey)> keys = [];
        foreach (var file in Directory.Exists(Path) ? Directory.GetFiles(Path, $"*{Extension}") : [])
        {
            try
            {
                keys.Add((file, RecoveryKey.ReadFile(file)));
            }
            catch (BackupException)
            {
                // A damaged key of one cluster must not hide those of the others.
            }
        }

        return keys;
    }
}
