namespace Gantry.Cli.Output;

/// <summary>How a value of <c>--filter</c> is compared; case-insensitive.</summary>
internal enum FilterMatchMode
{
    Whole,
    Beginning,
    Part,
}
