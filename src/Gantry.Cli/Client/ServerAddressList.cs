using Gantry.Cli.Output;

namespace Gantry.Cli.Client;

/// <summary>The addresses that a command connects to, with the one that responded last in front. Thread-safe.</summary>
internal sealed class ServerAddressList(ApiClientConfiguration target)
{
    private readonly Lock _lock = new();
    private IReadOnlyList<ApiAddress> _managers = target.Managers;
    private ApiAddress? _preferred;

    public List<ApiAddress> GetAll()
    {
        lock (_lock)
        {
            List<ApiAddress> all = [.. target.Addresses, .. _managers];
            if (_preferred is not null && all.Remove(_preferred))
                all.Insert(0, _preferred);
            return all;
        }
    }

    public void Prefer(ApiAddress address)
    {
        lock (_lock)
            _preferred = address;
    }

    /// <param name="header">The addresses of all managers, separated by commas.</param>
    public void UpdateManagers(string header)
    {
        if (target.SaveManagers is not { } save)
            return;
        try
        {
            List<ApiAddress> managers =
            [
                .. header
                    .Split(',', StringSplitOptions.TrimEntries)
                    .Order(StringComparer.Ordinal)
                    .Select(ApiAddress.Parse)
                    .Where(address => address is ApiAddress.Https)
                    .Except(target.Addresses),
            ];
            lock (_lock)
            {
                if (managers.SequenceEqual(_managers))
                    return;
                _managers = managers;
                save(managers);
            }
        }
        catch (CliException)
        {
            // An invalid header or a read-only context file must not fail a request that has succeeded.
        }
    }
}
