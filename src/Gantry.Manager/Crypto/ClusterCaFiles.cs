using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Host.Processes;

namespace Gantry.Manager.Crypto;

/// <summary>
/// The CA files in the key folder. A rotation is committed by writing one file atomically, and complete when that file
/// is deleted: a server killed in between continues at its next start.
/// </summary>
internal sealed class ClusterCaFiles(EncryptionKeyStore keys)
{
    private const string CertificateFile = "ca.pem";
    private const string KeyFile = "ca.key";

    /// <summary>Key and certificate of the new CA, its cross-signed certificate, and the previous CA.</summary>
    private const string NextFile = "ca-next.pem";

    /// <summary>The previous CA's certificate. Exists as long as that CA is accepted.</summary>
    private const string PreviousFile = "ca-before.pem";

    /// <summary>The current CA's certificate signed by the previous CA.</summary>
    private const string CrossSignedFile = "ca-cross.pem";

    public static IReadOnlyList<string> Names { get; } =
    [CertificateFile, KeyFile, NextFile, PreviousFile, CrossSignedFile];

    /// <returns>Null when there is no CA yet.</returns>
    public ClusterCaKeys? Read()
    {
        if (keys.Read(NextFile) is { } next)
            PutInPlace(next);
        if (keys.Read(CertificateFile) is not { } certificate || keys.Read(KeyFile) is not { } key)
            return null;
        var issuing = X509Certificate2.CreateFromPem(certificate, key);
        return new ClusterCaKeys(issuing, ReadCertificate(PreviousFile), ReadCertificate(CrossSignedFile));
    }

    public void WriteFirst(ClusterCaKeys created)
    {
        keys.Write(KeyFile, ExportKey(created.Issuing));
        keys.Write(CertificateFile, created.Issuing.ExportCertificatePem());
    }

    /// <summary>
    /// Replaces the CA. The previous CA's private key is overwritten: it is not needed after signing its successor.
    /// </summary>
    public void Replace(ClusterCaKeys next)
    {
        if (next is not { Before: { } before, CrossSigned: { } crossSigned })
            throw new InvalidOperationException("The new CA is not signed by the previous CA.");
        var text = string.Join(
            '\n',
            ExportKey(next.Issuing),
            next.Issuing.ExportCertificatePem(),
            crossSigned.ExportCertificatePem(),
            before.ExportCertificatePem()
        );
        Failpoint.Hit("ca.before-next");
        keys.Write(NextFile, text);
        Failpoint.Hit("ca.after-next");
        PutInPlace(text);
    }

    public void ForgetBefore() => keys.Delete(PreviousFile);

    // Idempotent: all that it needs is in the text, whose file is deleted last.
    private void PutInPlace(string next)
    {
        var certificates = ParseCertificates(next);
        var (issuing, crossSigned, before) = (certificates[0], certificates[1], certificates[2]);
        using var key = ECDsa.Create();
        key.ImportFromPem(next);
        keys.Write(PreviousFile, before.ExportCertificatePem());
        keys.Write(CrossSignedFile, crossSigned.ExportCertificatePem());
        keys.Write(KeyFile, key.ExportPkcs8PrivateKeyPem());
        Failpoint.Hit("ca.between-files");
        keys.Write(CertificateFile, issuing.ExportCertificatePem());
        Failpoint.Hit("ca.after-files");
        keys.Delete(NextFile);
    }

    private X509Certificate2? ReadCertificate(string file) =>
        keys.Read(file) is { } pem ? X509Certificate2.CreateFromPem(pem) : null;

    private static X509Certificate2Collection ParseCertificates(string pem)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(pem);
        return all;
    }

    /// <returns>The private key, PEM.</returns>
    public static string ExportKey(X509Certificate2 certificate)
    {
        using var key = certificate.GetECDsaPrivateKey()
            ?? throw new InvalidOperationException("The CA certificate has no private key.");
        return key.ExportPkcs8PrivateKeyPem();
    }
}
