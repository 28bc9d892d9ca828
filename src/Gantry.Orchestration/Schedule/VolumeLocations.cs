namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Which nodes hold the data of each local volume. The first user of a volume decides where it is stored.
/// </summary>
internal sealed class VolumeLocations
{
    private readonly Dictionary<string, List<int>> _homes = new(StringComparer.Ordinal);

    public void Add(string volume, int node)
    {
        if (!_homes.TryGetValue(volume, out var homes))
            _homes[volume] = homes = [];
        if (!homes.Contains(node))
            homes.Add(node);
    }

    /// <returns>Empty when no node has data of the volume.</returns>
    public IReadOnlyList<int> GetNodes(string volume) => _homes.TryGetValue(volume, out var homes) ? homes : [];

    public bool Admit(string volume, int node) => !_homes.TryGetValue(volume, out var homes) || homes.Contains(node);
}
