using Gantry.Model.Api;
using Gantry.Model.NodeOperations;

namespace Gantry.Cli.Output;

/// <summary>Shows how much was copied in the last line of a terminal. Other outputs get nothing.</summary>
internal sealed class TransferBar(Printer printer)
{
    private const int Width = 30;
    private const string ClearLine = "\r\e[K";

    private bool _isShown;

    /// <param name="progress">Null removes the bar.</param>
    public void Show(TransferProgress? progress)
    {
        if (_isShown)
            printer.WriteRaw(ClearLine);
        _isShown = printer.IsTerminal && progress is not null;
        if (_isShown)
            printer.WriteRaw(Format(progress!));
        printer.Flush();
    }

    public static string FormatAmount(TransferProgress progress) =>
        $"{ByteSizeFormatter.Format(Math.Min(progress.Bytes, progress.TotalBytes))} of {ByteSizeFormatter.Format(progress.TotalBytes)}";

    private static string Format(TransferProgress progress)
    {
        var copied = Math.Min(progress.Bytes, progress.TotalBytes);
        var bar = new string('=', (int)(Width * copied / progress.TotalBytes)).PadRight(Width);
        return $"[{bar}] {FormatAmount(progress)}";
    }
}
