namespace Gantry.Cli.Output;

/// <summary>
/// The reader of the output has closed it, as in <c>gantry events | head -1</c>. Not an <see cref="IOException"/>,
/// because code that handles broken connections would catch it.
/// </summary>
internal sealed class OutputClosedException() : Exception("The program that reads the output has closed it.");
