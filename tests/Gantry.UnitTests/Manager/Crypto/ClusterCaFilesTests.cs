using System.Security.Cryptography.X509Certificates;
using Gantry.Manager.Crypto;

namespace Gantry.UnitTests.Manager.Crypto;

/// <summary>Tests the CA files when the server is killed at any point of a rotation.</summary>
public sealed class ClusterCaFilesTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("gantry-authority-");

    private string Folder => Path.Combine(_data.FullName, "keys");

    [Fact]
    public void The_CA_is_unchanged_after_a_restart()
    {
        var first = Open().Fingerprint;

        Assert.Equal(first, Open().Fingerprints);
    }

    [Fact]
    public void An_uncommitted_rotation_leaves_the_CA_unchanged()
    {
        var before = Open();
        var files = Files();
        before.Replace(before.Fingerprint, Now);

        Put(files);
        File.WriteAllText(Path.Combine(Folder, "ca-next.pem.new"), "half");

        Assert.Equal(Fingerprint(files["ca.pem"]), Open().Fingerprints);
    }

    /// <summary>The files are listed in the order in which they are written.</summary>
    [Theory]
    [InlineData()]
    [InlineData("ca-before.pem")]
    [InlineData("ca-before.pem", "ca-cross.pem")]
    [InlineData("ca-before.pem", "ca-cross.pem", "ca.key")]
    [InlineData("ca-before.pem", "ca-cross.pem", "ca.key", "ca.pem")]
    public void A_committed_rotation_resumes_from_any_step(params string[] written)
    {
        var before = Open();
        var first = before.Fingerprint;
        var files = Files();
        var next = before.Replace(first, Now);
        var after = Files();

        foreach (var name in written)
            files[name] = after[name];
        Put(files);
        File.WriteAllText(
            Path.Combine(Folder, "ca-next.pem"),
            string.Join('\n', after["ca.key"], after["ca.pem"], after["ca-cross.pem"], after["ca-before.pem"])
        );
        var opened = Open();

        Assert.Equal($"{next},{first}", opened.Fingerprints);
        Assert.Equal(after, Files());
        using var issued = opened.IssueServer(["localhost"], [], Now);
        Assert.Equal(Now.AddDays(90).UtcDateTime, issued.NotAfter.ToUniversalTime());
    }

    [Fact]
    public void The_previous_CA_key_is_deleted_immediately_and_its_certificate_when_rotation_ends()
    {
        var authority = Open();
        var key = Files()["ca.key"];
        var first = authority.Fingerprint;

        var next = authority.Replace(first, Now);
        Assert.DoesNotContain(key, Files().Values);
        authority.ForgetBefore();
        authority.ForgetBefore();

        Assert.Equal(next, authority.Fingerprints);
        Assert.Equal(next, Open().Fingerprints);
        Assert.NotNull(Open().Keys.CrossSigned);
    }

    [Fact]
    public void The_CA_is_not_replaced_if_it_differs_from_the_expected_one()
    {
        var authority = Open();
        var first = authority.Fingerprint;
        var next = authority.Replace(first, Now);

        Assert.Equal(next, authority.Replace(first, Now));
        Assert.Equal(next, Open().Fingerprint);
    }

    [Fact]
    public void No_certificate_outlives_the_CA()
    {
        var authority = Open();

        using var issued = authority.IssueServer(["localhost"], [], authority.ValidUntil.AddDays(-1));

        Assert.Equal(authority.ValidUntil.UtcDateTime, issued.NotAfter.ToUniversalTime());
    }

    public void Dispose() => _data.Delete(recursive: true);

    private static string Fingerprint(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return ClusterCaKeys.GetFingerprint(certificate);
    }

    private ClusterCertificateAuthority Open() =>
        ClusterCertificateAuthority.Open(EncryptionKeyStore.FromDataDirectory(_data.FullName), Now);

    private Dictionary<string, string> Files() =>
        Directory.GetFiles(Folder).ToDictionary(f => Path.GetFileName(f), File.ReadAllText);

    private void Put(Dictionary<string, string> files)
    {
        foreach (var old in Directory.GetFiles(Folder))
            File.Delete(old);
        foreach (var (name, text) in files)
            File.WriteAllText(Path.Combine(Folder, name), text);
    }
}
