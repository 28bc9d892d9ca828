using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Orchestration.Allocate;
using Gantry.Store;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Orchestration.Allocate;

public sealed class ServiceVirtualAddressAllocatorTests
{
    private readonly SampleObjects _samples = new();
    private readonly Transaction _tx = SampleObjects.Draft();

    public ServiceVirtualAddressAllocatorTests()
    {
        _tx.Put(new ClusterSettings(new SampleObjects().Ids.CreateClusterId(), SampleObjects.Time));
        _tx.Put(SampleObjects.Network("shop_default"));
    }

    [Fact]
    public void Each_service_gets_a_stable_virtual_address()
    {
        var (web, db) = (Add("web"), Add("db"));

        ServiceVirtualAddressAllocator.Assign(_tx, [web.Id, db.Id]);
        var first = (GetAddress(web), GetAddress(db));
        ServiceVirtualAddressAllocator.Assign(_tx, [web.Id, db.Id]);

        Assert.NotEqual(first.Item1, first.Item2);
        Assert.StartsWith("10.255.", first.Item1, StringComparison.Ordinal);
        Assert.Equal(first, (GetAddress(web), GetAddress(db)));
    }

    [Fact]
    public void A_service_that_resolves_to_its_replicas_releases_its_virtual_address()
    {
        var web = Add("web");
        ServiceVirtualAddressAllocator.Assign(_tx, [web.Id]);
        var specified = _tx.State.Find(web.Id)!;

        _tx.Put(specified with { FileSpec = specified.FileSpec with { EndpointMode = EndpointMode.Dnsrr } });
        ServiceVirtualAddressAllocator.Assign(_tx, [web.Id]);

        Assert.Null(GetAddress(web));
    }

    [Fact]
    public void A_pool_without_room_for_virtual_addresses_allocates_none()
    {
        _tx.Put(_tx.State.Settings with { AddressPool = "10.0.0.0/17" });
        var web = Add("web");

        ServiceVirtualAddressAllocator.Assign(_tx, [web.Id]);

        Assert.Null(GetAddress(web));
    }

    private string? GetAddress(Service service) =>
        _tx.State.Find(service.Id)?.VirtualAddresses.GetValueOrDefault("shop_default");

    private Service Add(string name)
    {
        var created = _samples.Service(name);
        var service = created with
        {
            FileSpec = created.FileSpec with
            {
                Container = created.FileSpec.Container with { Networks = [new NetworkAttachment("shop_default", [])] },
            },
        };
        _tx.Put(service);
        return service;
    }
}
