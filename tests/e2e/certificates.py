"""Authorities and certificates for the tests of TLS."""
import datetime
import ipaddress
import ssl

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

PEM = serialization.Encoding.PEM
HOSTS = (x509.DNSName("localhost"), x509.IPAddress(ipaddress.ip_address("127.0.0.1")))
DATE = r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC"


class Certificate:
    """It is valid from so many days after now until so many. Without an issuer it signs itself."""

    def __init__(self, name, issuer=None, days=(-1, 90), hosts=HOSTS, is_authority=False):
        now = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0)
        self.begins, self.expires = (now + datetime.timedelta(days=d) for d in days)
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        signer = issuer or self
        made = x509.CertificateBuilder(signer.name, self.name, self.key.public_key(),
                                       x509.random_serial_number(), self.begins, self.expires)
        made = made.add_extension(x509.BasicConstraints(is_authority, None), critical=True)
        if not is_authority:
            made = made.add_extension(x509.SubjectAlternativeName(hosts), critical=False)
        self.pem = made.sign(signer.key, hashes.SHA256()).public_bytes(PEM)
        self.chain = self.pem + issuer.chain if issuer else b""  # without the root

    def key_pem(self, password=None):
        return self.key.private_bytes(
            PEM, serialization.PrivateFormat.PKCS8,
            serialization.BestAvailableEncryption(password) if password
            else serialization.NoEncryption())

    def write(self, place, name):
        """NAME.pem with the chain, and NAME.key."""
        place.write(name + ".pem", self.chain or self.pem)
        place.write(name + ".key", self.key_pem())
        return self


class Authority:
    """Writes ca.pem, and server.pem and client.pem with their keys, signed by an intermediate."""

    def __init__(self, place):
        self.place = place
        self.root = Certificate("root", days=(-900, 900), is_authority=True)
        self.middle = Certificate("middle", self.root, days=(-900, 900), is_authority=True)
        place.write("ca.pem", self.root.pem)
        self.server = self.issue("server").write(place, "server")
        self.issue("client").write(place, "client")

    def issue(self, name, **options):
        return Certificate(name, self.middle, **options)

    def context(self, own=None, protocol=ssl.PROTOCOL_TLS_CLIENT):
        """@param own  the name of the files of its own certificate"""
        context = ssl.SSLContext(protocol)
        context.load_verify_locations(self.place / "ca.pem")
        if own:
            context.load_cert_chain(self.place / f"{own}.pem", self.place / f"{own}.key")
        return context
