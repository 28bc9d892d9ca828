using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Model.Certificates;
using Gantry.Model.Ingress;
using Gantry.Model.Stacks;
using Gantry.Store;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Features.Apps.Ingress;

/// <summary>Certificates are made once, renewed in time, and not asked for again and again when that fails.</summary>
public sealed class RequiredIngressCertificateFinderTests
{
    private const string Production = "https://acme-v02.api.letsencrypt.org/directory";
    private const string Staging = "https://acme-staging-v02.api.letsencrypt.org/directory";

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
    public void Previews_share_a_wildcard_certificate_if_their_domain_has_a_DNS_provider()
    {
        _tx.Put(new Stack("shop-auto", 1, 1, Now, Now, "git") { Preview = new("shop", "auto", "auto", "test") });
        Assert.Contains("auto:auto.test", Due(Now));

        _tx.Put(new DnsProvider("test", new("rfc2136"), []));

        Assert.Equal(["auto:*.test"], Due(Now).Where(name => name.StartsWith("auto:", StringComparison.Ordinal)));
    }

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

    [Theory]
    [InlineData(Production, Production, false)]
    [InlineData(Staging, Production, true)]
    [InlineData("https://ca.example.com/dir", Production, true)]
    [InlineData(null, Production, false)]
    [InlineData(Production, Staging, false)]
    [InlineData("https://staging.example.com/dir", Staging, true)]
    public void Another_ACME_server_issues_a_certificate_again_unless_it_is_for_staging(
        string? issuer,
        string directory,
        bool isDue
    )
    {
        _tx.Put(CreateIssued(issuer));

        Assert.Equal(isDue, Due(Now, directory).Contains("auto:auto.test"));
    }

    [Theory]
    [InlineData(Production, Production, 70, true)]
    [InlineData(Production, Production, 90, false)]
    [InlineData(Staging, Production, 70, false)]
    [InlineData(null, Production, 70, true)]
    [InlineData(null, Staging, 70, false)]
    public void A_staging_server_does_not_renew_a_valid_certificate_of_another(
        string? issuer,
        string account,
        int days,
        bool isRefused
    )
    {
        var name = GeneratedIngressCertificateNames.GetAccountName(new Uri(account));
        _tx.Put(new StoredIngressCertificate(name, IngressCertificateSource.AcmeAccount, Now));

        Assert.Equal(
            isRefused,
            RequiredIngressCertificateFinder.IsDowngrade(
                _tx.State,
                CreateIssued(issuer),
                new Uri(Staging),
                Now.AddDays(days)
            )
        );
    }

    [Theory]
    [InlineData(10, 10)]
    [InlineData(89, 60)]
    public void The_ACME_server_can_bring_a_renewal_forward_but_not_put_it_off(int suggested, int renewed)
    {
        _tx.Put(CreateIssued(Production) with { SuggestedRenewAt = Now.AddDays(suggested) });

        Assert.DoesNotContain("auto:auto.test", Due(Now.AddDays(renewed - 1)));
        Assert.Contains("auto:auto.test", Due(Now.AddDays(renewed)));
    }

    private static StoredIngressCertificate CreateIssued(string? issuer) =>
        new("auto:auto.test", IngressCertificateSource.Acme, Now)
        {
            Version = 1,
            ValidFrom = Now,
            ValidUntil = Now.AddDays(90),
            Directory = issuer,
        };

    private List<string> Due(DateTimeOffset now, string directory = Production) =>
        [.. RequiredIngressCertificateFinder.FindDue(_tx.State, new Uri(directory), now).Select(n => n.Name)];
}
