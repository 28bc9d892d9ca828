using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Services;

/// <summary>
/// Caches the serialized service list, once per cluster revision: dashboards and scripts request it most. The pages are
/// released with their snapshot.
/// </summary>
internal sealed class ServiceListCache
{
    private readonly ConditionalWeakTable<Snapshot, ConcurrentDictionary<ServiceId, byte[]>> _pages = [];

    public byte[] GetOrSerialize(Snapshot state, Service service) =>
        _pages
            .GetValue(state, static _ => new ConcurrentDictionary<ServiceId, byte[]>())
            .GetOrAdd(
                service.Id,
                static (_, entry) =>
                    JsonSerializer.SerializeToUtf8Bytes(
                        ServiceItemMapper.ToItem(entry.state, entry.service),
                        ApiJsonContext.Default.ServiceItem
                    ),
                (state, service)
            );
}
