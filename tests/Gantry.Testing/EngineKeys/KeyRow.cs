namespace Gantry.Testing.EngineKeys;

/// <summary>A service setting in a compose file. Placeholders such as <c>@STACK</c> are replaced in each run.</summary>
/// <param name="Keys">
/// The keys that the row covers, relative to <c>services.*.</c>, or to the root if prefixed with <c>^</c>.
/// </param>
/// <param name="Service">Rows with the same service share one container.</param>
/// <param name="Written">Lines of the service; after <c>FILE </c>, lines of the file.</param>
internal abstract record KeyRow(string Keys, string Service, string Written)
{
    private const string OfFile = "FILE ";

    public EngineNeed Needs { get; init; }

    public IEnumerable<string> FullKeys => Keys.Split(' ').Select(k => k.StartsWith('^') ? k[1..] : $"services.*.{k}");

    /// <summary>Documents of a compose file, each to be merged over what stands before it.</summary>
    public IEnumerable<string> Documents
    {
        get
        {
            var isOfFile = Written.Split('\n').ToLookup(l => l.StartsWith(OfFile, StringComparison.Ordinal));
            return
            [
                $"services:\n  {Service}:\n{string.Concat(isOfFile[false].Select(l => $"    {l}\n"))}",
                .. isOfFile[true].Select(l => $"{l[OfFile.Length..]}\n"),
            ];
        }
    }
}
