using System.Text;

namespace Gantry.Compose.Projects;

/// <summary>A file of a compose project on this machine.</summary>
public static class ComposeProjectFileReader
{
    // No real file is this large, and an endless one would fill the memory. The server's limit for a request is lower.
    private const int MaxBytes = 16 * 1024 * 1024;

    // A reader that does not expect the byte order mark changes to a lenient decoder when it finds one.
    private static readonly UTF8Encoding StrictUtf8 = new(
        encoderShouldEmitUTF8Identifier: true,
        throwOnInvalidBytes: true
    );

    /// <param name="kind">The kind of file for messages: compose file, env file.</param>
    /// <param name="displayText">The path as the user wrote it.</param>
    /// <exception cref="ProjectException">The file is missing or cannot be read.</exception>
    public static async Task<string> ReadAsync(string kind, string displayText, string path, CancellationToken ct) =>
        Decode(await ReadBytesAsync(kind, displayText, path, ct), $"The {kind} {displayText}");

    /// <summary>Decodes UTF-8, or the encoding that a byte order mark names.</summary>
    /// <param name="subject">The start of a sentence that names the text.</param>
    /// <exception cref="ProjectException">The text is not valid.</exception>
    public static string Decode(byte[] bytes, string subject)
    {
        try
        {
            // With one buffer, the position of an error is that in the file.
            using var text = new StreamReader(
                new MemoryStream(bytes),
                StrictUtf8,
                detectEncodingFromByteOrderMarks: true,
                bytes.Length + 1
            );
            return text.ReadToEnd();
        }
        catch (DecoderFallbackException ex)
        {
            var start = bytes.AsSpan().StartsWith(StrictUtf8.Preamble) ? StrictUtf8.Preamble.Length : 0;
            var line = bytes.AsSpan(start, Math.Max(ex.Index, 0)).Count((byte)'\n') + 1;
            throw new ProjectException(
                ProjectFailure.Invalid,
                $"{subject} is not valid UTF-8 in line {line}.",
                "Save it with the encoding UTF-8.",
                ex
            );
        }
    }

    /// <inheritdoc cref="ReadAsync"/>
    public static async Task<byte[]> ReadBytesAsync(string kind, string displayText, string path, CancellationToken ct)
    {
        try
        {
            // Opening a pipe waits for its writer, and Ctrl-C must end that too.
            await using var file = await Task.Run(() => File.OpenRead(path), ct).WaitAsync(ct);
            using var bytes = new MemoryStream();
            var buffer = new byte[64 * 1024];
            while (await file.ReadAsync(buffer, ct).AsTask().WaitAsync(ct) is > 0 and var count)
            {
                await bytes.WriteAsync(buffer.AsMemory(0, count), ct);
                if (bytes.Length > MaxBytes)
                    throw new ProjectException(
                        ProjectFailure.Invalid,
                        $"The {kind} {displayText} is larger than {MaxBytes / (1024 * 1024)} MiB.",
                        "Check that you specified the right file."
                    );
            }

            return bytes.ToArray();
        }
        catch (Exception ex) when (ex is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ProjectException(
                ProjectFailure.Usage,
                $"The {kind} {displayText} does not exist.",
                $"The file was expected at {path}."
            );
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new ProjectException(
                ProjectFailure.Unreadable,
                $"Cannot read the {kind} {displayText}: {ex.Message}",
                "Check that the path is a file and that you have permission to read it.",
                ex
            );
        }
    }
}
