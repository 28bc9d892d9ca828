using System.Text;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Projects;

/// <summary>Finds the files that a relative mount would show to a container while SOPS has them encrypted.</summary>
public static class EncryptedMountCheck
{
    private const int TailBytes = 16 << 10;

    /// <param name="sources">The scanned sources. No other file is opened.</param>
    /// <param name="folder">The project folder.</param>
    /// <returns>Null if there is no such file.</returns>
    public static string? FindProblem(StackSpec stack, IEnumerable<ProjectSource> sources, string folder)
    {
        // The file of a secret may well lie in a mounted folder, such as the project's own.
        var decrypted = stack.Secrets.Select(secret => secret.File).OfType<string>().Select(GetFullPath).ToHashSet();
        var intended = (stack.EncryptedPaths ?? [])
            .Select(path => GetFullPath(path) + Path.DirectorySeparatorChar)
            .ToList();
        var found = (
            from source in sources
            from file in (source.Tree ?? source.Part?.Tree)?.Files ?? []
            where file.Chunks.Count > 0
            let path = $"{source.Path}/{file.Path}".TrimEnd('/')
            let full = GetFullPath(path)
            where file.Path.Length == 0 || !decrypted.Contains(full)
            where
                !intended.Exists(start =>
                    (full + Path.DirectorySeparatorChar).StartsWith(start, StringComparison.Ordinal)
                )
            where IsEncrypted(full)
            select path
        )
            .Distinct()
            .ToList();
        return found is []
            ? null
            : $"A container would get {string.Join(", ", found)} still encrypted, because mounted files are not decrypted. Declare each under `secrets`, with its path as `target`. "
                + $"If that is intended, write at the top level of the compose file: x-gantry: {{keep_encrypted: [{string.Join(", ", found)}]}}";

        string GetFullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, folder));
    }

    private static bool IsEncrypted(string path)
    {
        try
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
            Span<byte> tail = stackalloc byte[TailBytes];
            tail = tail[..RandomAccess.Read(file, tail, Math.Max(0, RandomAccess.GetLength(file) - TailBytes))];
            return tail.IndexOf("ENC["u8) >= 0 && SopsFile.HasMetadata(Encoding.Latin1.GetString(tail));
        }
        catch (IOException)
        {
            // It has changed since the scan, which its upload reports.
            return false;
        }
    }
}
