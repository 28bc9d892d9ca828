using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Crypto;

/// <summary>
/// The certificate of <c>--tls-cert</c> and <c>--tls-key</c>. A new connection reads the files again, at most once a
/// second, so a renewal needs no restart. Thread-safe.
/// </summary>
internal sealed partial class CertificateFiles
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly (string Certificate, string Key) _paths;
    private (string Certificate, string Key) _texts;
    private SslStreamCertificateContext _current;
    private long _checkedAt;
    private string? _problem;

    /// <exception cref="CryptographicException">The files cannot be read, or are not a certificate and its key.</exception>
    public CertificateFiles(string certificatePath, string keyPath)
    {
        _paths = (certificatePath, keyPath);
        _texts = ReadTexts();
        _current = Parse(_texts);
    }

    /// <summary>The DNS names of the certificate, without wildcards.</summary>
    public IEnumerable<string> Names =>
        _current
            .TargetCertificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(names => names.EnumerateDnsNames())
            .Where(name => !name.StartsWith('*'));

    public bool Covers(string name) =>
        Uri.CheckHostName(name) == UriHostNameType.Dns && _current.TargetCertificate.MatchesHostname(name);

    /// <summary>Reads the files if that is due. While they are invalid, as halfway through a renewal, nothing changes.</summary>
    /// <returns>Null if the certificate is not for this name.</returns>
    public SslStreamCertificateContext? Find(string name, TimeProvider time, ILogger log)
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_checkedAt) >= CheckInterval)
            {
                _checkedAt = time.GetTimestamp();
                Reload(log);
            }

            return Covers(name) ? _current : null;
        }
    }

    private static SslStreamCertificateContext Parse((string Certificate, string Key) texts)
    {
        try
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(texts.Certificate);
            return SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPem(texts.Certificate, texts.Key),
                chain,
                offline: true
            );
        }
        catch (ArgumentException ex)
        {
            throw new CryptographicException("The key does not belong to the certificate.", ex);
        }
    }

    private (string, string) ReadTexts()
    {
        try
        {
            return (File.ReadAllText(_paths.Certificate), File.ReadAllText(_paths.Key));
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CryptographicException(ex.Message, ex);
        }
    }

    private void Reload(ILogger log)
    {
        try
        {
            if (ReadTexts() is var texts && texts != _texts)
            {
                (_current, _texts) = (Parse(texts), texts);
                LogReloaded(log, _paths.Certificate);
            }

            _problem = null;
        }
        catch (CryptographicException ex)
        {
            if (ex.Message != _problem)
                LogInvalid(log, _paths.Certificate, ex.Message);
            _problem = ex.Message;
        }
    }

    [LoggerMessage(LogLevel.Information, "Loaded a new certificate from {Path}")]
    private static partial void LogReloaded(ILogger log, string path);

    [LoggerMessage(
        LogLevel.Error,
        "Cannot load the certificate from {Path}, so the previous one stays in use: {Reason}"
    )]
    private static partial void LogInvalid(ILogger log, string path, string reason);
}
