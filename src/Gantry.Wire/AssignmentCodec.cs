using Gantry.Model.Ingress;

namespace Gantry.Wire;

/// <summary>
/// Replaces the long lists of <see cref="Assignments"/> with <see cref="AssignmentDeltas"/>, and back. Each end of a session has
/// one, and passes it every message in order.
/// </summary>
public sealed class AssignmentCodec
{
    private IReadOnlyList<AssignedNetwork> _networks = [];
    private IReadOnlyList<AssignedPortRoute> _routes = [];
    private IReadOnlyList<string> _imagesToKeep = [];
    private IReadOnlyList<string> _spareImages = [];
    private IngressConfig _ingress = IngressConfig.None;

    public Assignments Encode(Assignments whole)
    {
        var deltas = whole.IsFull ? null : FindDeltas(whole);
        Remember(whole);
        if (deltas is null)
            return whole;
        return whole with
        {
            Deltas = deltas,
            Networks = null,
            Routes = null,
            ImagesToKeep = null,
            SpareImages = null,
            Ingress = whole.Ingress is null
                ? null
                : whole.Ingress with
                {
                    Services = [],
                    Certificates = [],
                    PublishedPorts = [],
                },
        };
    }

    public Assignments Decode(Assignments received)
    {
        var whole = received.Deltas is { } deltas ? ApplyDeltas(received, deltas) : received;
        Remember(whole);
        return whole;
    }

    private static ListDelta<T>? FindDelta<T>(IReadOnlyList<T> before, IReadOnlyList<T>? after) =>
        after is null ? null : ListDelta.Find(before, after);

    private AssignmentDeltas FindDeltas(Assignments whole) =>
        new()
        {
            Networks = FindDelta(_networks, whole.Networks),
            Routes = FindDelta(_routes, whole.Routes),
            ImagesToKeep = FindDelta(_imagesToKeep, whole.ImagesToKeep),
            SpareImages = FindDelta(_spareImages, whole.SpareImages),
            IngressServices = FindDelta(_ingress.Services, whole.Ingress?.Services),
            IngressCertificates = FindDelta(_ingress.Certificates, whole.Ingress?.Certificates),
            IngressPorts = FindDelta(_ingress.PublishedPorts, whole.Ingress?.PublishedPorts),
        };

    private Assignments ApplyDeltas(Assignments received, AssignmentDeltas deltas) =>
        received with
        {
            Deltas = null,
            Networks = deltas.Networks?.ApplyTo(_networks),
            Routes = deltas.Routes?.ApplyTo(_routes),
            ImagesToKeep = deltas.ImagesToKeep?.ApplyTo(_imagesToKeep),
            SpareImages = deltas.SpareImages?.ApplyTo(_spareImages),
            Ingress = received.Ingress is { } ingress ? ApplyDeltas(ingress, deltas) : null,
        };

    private IngressConfig ApplyDeltas(IngressConfig received, AssignmentDeltas deltas) =>
        received with
        {
            Services = deltas.IngressServices?.ApplyTo(_ingress.Services) ?? _ingress.Services,
            Certificates = deltas.IngressCertificates?.ApplyTo(_ingress.Certificates) ?? _ingress.Certificates,
            PublishedPorts = deltas.IngressPorts?.ApplyTo(_ingress.PublishedPorts) ?? _ingress.PublishedPorts,
        };

    private void Remember(Assignments whole)
    {
        // A network is itself an update of its names and subnets. One that a delta leaves alone must not repeat that update.
        _networks = whole.Networks?.Select(network => network.ToEmptyUpdate()).ToList() ?? _networks;
        _routes = whole.Routes ?? _routes;
        _imagesToKeep = whole.ImagesToKeep ?? _imagesToKeep;
        _spareImages = whole.SpareImages ?? _spareImages;
        _ingress = whole.Ingress ?? _ingress;
    }
}
