using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Model.Certificates;
using Gantry.Store;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Features.Apps.Ingress;

/// <summary>Orders that hang keep no renewal and no new name waiting.</summary>
public sealed class AcmeOrderQueueTests
{
    private readonly Transaction _tx = SampleObjects.Draft();
    private readonly List<RequiredIngressCertificate> _due = [];
    private readonly List<AcmeOrder> _running = [];

    [Fact]
    public void Renewals_start_first_and_retries_last()
    {
        Add("a.test", failures: 3);
        Add("b.test");
        Add("c.test", version: 1);

        Assert.Equal(["c.test", "b.test", "a.test"], StartNext());
    }

    [Fact]
    public void Any_number_of_failing_names_leaves_room_for_a_renewal_and_a_new_name()
    {
        for (var i = 0; i < 200; i++)
            Add($"bad{i}.test", version: i % 2, failures: 1);
        for (var round = 0; round < 200; round++)
            StartNext();
        Add("new.test");
        Add("renewed.test", version: 1);

        Assert.Equal(["renewed.test", "new.test"], StartNext());
    }

    [Fact]
    public void A_domain_and_its_hosts_wait_for_the_order_of_their_wildcard()
    {
        Add("*.example.com");
        Add("app.example.com");
        Add("example.com");

        Assert.Equal(["*.example.com"], StartNext());
        Assert.Empty(StartNext());
    }

    private void Add(string host, int version = 0, int failures = 0)
    {
        var required = new RequiredIngressCertificate($"auto:{host}", host, IngressCertificateSource.Acme);
        _due.Add(required);
        _tx.Put(
            new StoredIngressCertificate(required.Name, required.Source, SampleObjects.Time)
            {
                Version = version,
                Failures = failures,
            }
        );
    }

    private List<string> StartNext()
    {
        var started = AcmeOrderQueue.SelectNext(_tx.State, _due, _running);
        _running.AddRange(started);
        return started.ConvertAll(order => order.Required.Host);
    }
}
