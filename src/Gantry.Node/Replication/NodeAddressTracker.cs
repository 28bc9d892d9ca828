using System.Collections.Concurrent;
using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Gantry.Manager.Crypto;
using Gantry.Model.Managers;
using Gantry.Model.Threading;
using Microsoft.AspNetCore.Http;

namespace Gantry.Nodes.Replication;

/// <summary>
/// Remembers the addresses from which nodes reach this manager's API. Behind NAT, those are not the ones that they advertise.
/// Thread-safe.
/// </summary>
internal sealed class NodeAddressTracker(ClusterCertificateAuthority authority, TimeProvider time)
{
    private static readonly TimeSpan Retention = TimeSpan.FromHours(1);
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan AdmissionTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<IPAddress, long> _seenAt = [];
    private readonly ChangeSignal _added = new();
    private readonly ChangeSignal _admittedChanged = new();
    private volatile IReadOnlySet<IPAddress>? _admitted;

    /// <summary>Spares a signature check for each further request of a stranger's connection, until the CA changes.</summary>
    private readonly ConditionalWeakTable<X509Certificate2, ClusterCaKeys> _rejectedBy = [];

    /// <summary>Completes when a node comes from a new address.</summary>
    public Task NextAdded => _added.Next;

    /// <summary>The middleware of the API. It answers <see cref="ManagerLinkProtocol.AdmissionPath"/> itself, which needs no leader.</summary>
    public Task InvokeAsync(HttpContext http, RequestDelegate next) =>
        Record(http.Connection) is { } address && http.Request.Path == ManagerLinkProtocol.AdmissionPath
            ? WaitUntilAdmittedAsync(address, http.RequestAborted)
            : next(http);

    /// <param name="clients">Who can now connect to the replication port; null if everyone can.</param>
    public void SetAdmitted(IReadOnlySet<IPAddress>? clients)
    {
        _admitted = clients;
        _admittedChanged.Raise();
    }

    public List<IPAddress> ListAddresses()
    {
        RemoveExpired();
        return [.. _seenAt.Keys];
    }

    /// <returns>The address, if it is a node's.</returns>
    private IPAddress? Record(ConnectionInfo connection)
    {
        if (connection is not { ClientCertificate: { } certificate, RemoteIpAddress: { } remote })
            return null;
        var address = remote.IsIPv4MappedToIPv6 ? remote.MapToIPv4() : remote;
        var isKnown = _seenAt.TryGetValue(address, out var seenAt);
        if (isKnown && time.GetElapsedTime(seenAt) < RecheckInterval)
            return address;
        if (!IsOfNode(certificate))
            return null;

        _seenAt[address] = time.GetTimestamp();
        if (!isKnown)
        {
            RemoveExpired();
            _added.Raise();
        }

        return address;
    }

    private async Task WaitUntilAdmittedAsync(IPAddress address, CancellationToken ct)
    {
        var timeout = Task.Delay(AdmissionTimeout, time, ct);
        var changed = _admittedChanged.Next;
        while (_admitted?.Contains(address) is false && await Task.WhenAny(changed, timeout) == changed)
            changed = _admittedChanged.Next;
    }

    private void RemoveExpired()
    {
        foreach (var entry in _seenAt.Where(entry => time.GetElapsedTime(entry.Value) > Retention))
            _seenAt.TryRemove(entry);
    }

    private bool IsOfNode(X509Certificate2 certificate)
    {
        var keys = authority.Keys;
        if (_rejectedBy.TryGetValue(certificate, out var rejecting) && ReferenceEquals(rejecting, keys))
            return false;
        if (keys.FindNodeIssuer(certificate) is not null)
            return true;
        _rejectedBy.AddOrUpdate(certificate, keys);
        return false;
    }
}
