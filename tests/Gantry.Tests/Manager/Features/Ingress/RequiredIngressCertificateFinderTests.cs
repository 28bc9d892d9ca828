using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Ingress;
using Gantry.Manager.State;
using Gantry.Model.Certificates;
using Gantry.Model.Ingress;
using SampleObjects = Gantry.Tests.Manager.State.SampleObjects;

namespace Gantry.Tests.Manager.Features.Ingress;

/// <summary>Certificates are made once, renewed in time, and not asked for again and again when that fails.</summary>
public sealed class RequiredIngressCertificateFinderTests
{
    private static readonly DateTimeOffset Now = SampleObjects.Time;

    private readonly Transaction _tx = SampleObjects.Draft();
    private readonly DataKeyCipher _cipher = new(new byte[32]);

    public RequiredIngressCertificateFinderTests()
    {
        var created = new SampleObjects().Service("web");
        _tx.Put(
            created with
            {
                FileSpec = created.FileSpec with
                {
                    Ingress =
                    [
                        new IngressRoute(80) { Hosts = ["auto.test"], Tls = IngressTlsKeywords.Auto },
                        new IngressRoute(80) { Hosts = ["own.test"], Tls = IngressTlsKeywords.Internal },
                    ],
                },
            }
        );
    }

    [Fact]
    public void A_cluster_certificate_is_served_until_an_ACME_certificate_is_issued() =>
        Assert.Equal(["auto:auto.test", "internal:auto.test", "internal:own.test"], Due(Now));

    [Fact]
    public void A_certificate_is_renewed_when_a_third_of_its_lifetime_remains()
    {
        var authority = IngressCertificateFactory.CreateAuthority(_cipher, Now);
        var certificate = IngressCertificateFactory.Sign(
            new StoredIngressCertificate("internal:own.test", IngressCertificateSource.Internal, Now),
            "own.test",
            authority,
            _cipher,
            Now
        );
        _tx.Put(certificate);

        var lifetime = certificate.ValidUntil - certificate.ValidFrom;
        Assert.DoesNotContain("internal:own.test", Due(certificate.ValidFrom + (lifetime * 0.66)));
        Assert.Contains("internal:own.test", Due(certificate.ValidFrom + (lifetime * 0.67)));
        Assert.Equal((1, "own.test"), (certificate.Version, Assert.Single(certificate.Hosts)));
    }

    [Fact]
    public void ACME_requests_back_off_after_a_failure()
    {
        _tx.Put(
            new StoredIngressCertificate("auto:auto.test", IngressCertificateSource.Acme, Now)
            {
                Problem = "no",
                RetryAt = Now.AddMinutes(1),
            }
        );

        Assert.DoesNotContain("auto:auto.test", Due(Now));
        Assert.Contains("auto:auto.test", Due(Now.AddMinutes(1)));
    }

    [Fact]
    public void Certificates_of_removed_routes_are_deleted_but_ACME_certificates_only_after_expiry()
    {
        _tx.Put(new StoredIngressCertificate("internal:old.test", IngressCertificateSource.Internal, Now));
        _tx.Put(
            new StoredIngressCertificate("auto:old.test", IngressCertificateSource.Acme, Now)
            {
                ValidUntil = Now.AddDays(1),
            }
        );
        _tx.Put(new StoredIngressCertificate("mine", IngressCertificateSource.File, Now));

        Assert.Equal(["internal:old.test"], RequiredIngressCertificateFinder.FindUnneeded(_tx.State, Now));
        Assert.Equal(
            ["auto:old.test", "internal:old.test"],
            RequiredIngressCertificateFinder.FindUnneeded(_tx.State, Now.AddDays(1))
        );
    }

    private List<string> Due(DateTimeOffset now) =>
        [.. RequiredIngressCertificateFinder.FindDue(_tx.State, now).Select(n => n.Name)];
}
