using System.Text;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Compose.Projects;

/// <summary>Finds the files that a relative mount would show to a container while SOPS has them encrypted.</summary>
public static class EncryptedMountCheck
{
    private const int TailBytes = 16 << 10;

    /// <param name="sources">What the scanner has returned.</param>
    /// <param name="folder">The project folder.</param>
    /// <returns>Null if there is no such file.</returns>
    public static string? FindProblem(
        StackSpec stack,
        IEnumerable<ProjectSource> sources,
        ProjectSourceScanner scanner,
        string folder
    )
    {
        // The file of a secret may well lie in a mounted folder, such as the project's own.
        var decrypted = stack.Secrets.Select(secret => secret.File).OfType<string>().Select(GetFullPath).ToHashSet();
        var intended = (stack.EncryptedPaths ?? [])
            .Select(path => GetFullPath(path) + Path.DirectorySeparatorChar)
            .ToList();
        var found = (
            from source in sources
            from file in (source.Tree ?? source.Part?.Tree)?.Files ?? []
            where scanner.IsEncrypted(file)
            let path = $"{source.Path}/{file.Path}".TrimEnd('/')
            let full = GetFullPath(path)
            where file.Path.Length == 0 || !decrypted.Contains(full)
            where
                !intended.Exists(start =>
                    (full + Path.DirectorySeparatorChar).StartsWith(start, StringComparison.Ordinal)
                )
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

    /// <summary>Whether the end of a file has the metadata of SOPS.</summary>
    internal static bool HasMetadata(SafeFileHandle file, long bytes)
    {
        Span<byte> tail = stackalloc byte[TailBytes];
        return HasMetadata(tail[..RandomAccess.Read(file, tail, Math.Max(0, bytes - TailBytes))]);
    }

    /// <inheritdoc cref="HasMetadata(SafeFileHandle, long)"/>
    internal static bool HasMetadata(ReadOnlySpan<byte> content)
    {
        var tail = content[Math.Max(0, content.Length - TailBytes)..];
        return tail.IndexOf("ENC["u8) >= 0 && SopsFile.HasMetadata(Encoding.Latin1.GetString(tail));
    }
}
