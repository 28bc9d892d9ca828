namespace Gantry.Store.Etcd;

/// <summary>The value of the key <c>head</c>, which every commit compares and replaces. See decision 0041.</summary>
/// <param name="Dataset">Names the folder with the objects and events. An import fills a new one.</param>
/// <param name="Objects">The number of objects, so that a deleted key is detected.</param>
/// <param name="CommitId">Random: tells a writer whether the last commit was its own. Null after an import.</param>
/// <param name="Format">The version of the layout of keys and values.</param>
internal sealed record EtcdHead(
    string Dataset,
    long Epoch,
    long Revision,
    long Objects,
    string? CommitId = null,
    int Format = EtcdHead.CurrentFormat
)
{
    public const int CurrentFormat = 1;

    public bool BelongsTo(string clusterId) => Dataset.StartsWith($"{clusterId}-", StringComparison.Ordinal);
}
