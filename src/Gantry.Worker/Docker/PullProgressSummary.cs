using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Summarizes the engine's progress lines of a pull in one short text.</summary>
internal sealed class PullProgressSummary(string image)
{
    private const long Mebibyte = 1024 * 1024;

    private readonly Dictionary<string, (long Current, long Total)> _layers = new(StringComparer.Ordinal);
    private string _last = "";

    /// <summary>Text before the first progress line: an unresponsive registry sends nothing at all.</summary>
    public string InitialText => $"Pulling {image}.";

    /// <returns>Null if there is nothing new to report.</returns>
    public string? Add(PullProgress line)
    {
        if (line is not { Layer: { } layer, Bytes: { Total: > 0 } bytes })
            return null;

        _layers[layer] = (bytes.Current ?? 0, bytes.Total ?? 0);
        var text =
            $"Pulling {image}: {_layers.Values.Sum(l => l.Current) / Mebibyte} of {_layers.Values.Sum(l => l.Total) / Mebibyte} MiB.";
        if (text == _last)
            return null;
        _last = text;
        return text;
    }
}
