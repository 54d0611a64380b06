hooks:
  plugins:
    sql-accounts:
      settings:
        url: jdbc:postgresql://db.example.com/shop
        user: mailraft
        secret: shop-database
        # Returns the account and its sender domains for a name and a password, or no row. crypt() belongs to the extension pgcrypto.
        statement: SELECT name, domains FROM customers WHERE name = ? AND password = crypt(?, password)
