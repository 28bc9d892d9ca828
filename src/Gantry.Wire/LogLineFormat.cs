using System.Buffers;
using System.Text.Json;
using Gantry.Model.Api;

namespace Gantry.Wire;

/// <summary>
/// Writes and reads a <see cref="LogLine"/> as <see cref="ApiJsonContext"/> does. A line is converted four times on its way to a
/// terminal, and the serializer took half of the time of <c>gantry logs</c> for that.
/// </summary>
public static class LogLineFormat
{
    /// <summary>Writes the JSON and a line feed.</summary>
    /// <returns>The number of bytes.</returns>
    public static long Write(LogLine line, IBufferWriter<byte> output)
    {
        using var json = new Utf8JsonWriter(output, new JsonWriterOptions { SkipValidation = true });
        json.WriteStartObject();
        json.WriteString("task"u8, line.Task);
        json.WriteString("stream"u8, line.Stream);
        json.WriteString("at"u8, line.At);
        json.WriteString("text"u8, line.Text);
        if (line.Kind is { } kind)
            json.WriteString("kind"u8, kind);
        json.WriteEndObject();
        json.Flush();
        output.Write("\n"u8);
        return json.BytesCommitted + 1;
    }

    /// <exception cref="JsonException">The line is incomplete.</exception>
    public static LogLine Read(ReadOnlySpan<byte> line)
    {
        var json = new Utf8JsonReader(line);
        var (task, stream, at, text, kind) = ("", "", default(DateTimeOffset), "", default(string));
        json.Read();
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            var name = json.ValueSpan;
            json.Read();
            if (name.SequenceEqual("task"u8))
                task = json.GetString()!;
            else if (name.SequenceEqual("stream"u8))
                stream = json.GetString()!;
            else if (name.SequenceEqual("at"u8))
                at = json.GetDateTimeOffset();
            else if (name.SequenceEqual("text"u8))
                text = json.GetString()!;
            else if (name.SequenceEqual("kind"u8))
                kind = json.GetString();
            else
                json.Skip();
        }

        return new LogLine(task, stream, at, text) { Kind = kind };
    }
}
